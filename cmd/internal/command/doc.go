// Package command implements the command line behind cmd.Main: the root command, exit codes, help, completion, serve and version. Every
// other command has a package below this one, and a line in Program.commands.
package command
