// Package command implements the command line behind cmd.Main: the root command, exit codes, help and completion, and the subcommands that
// have no package of their own. A file holds one subcommand, with its flags and its output. None of them reads or writes a server's files
// directly.
package command
