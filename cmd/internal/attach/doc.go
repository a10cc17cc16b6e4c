// Package attach lets an operator command, such as status or undelete, run inside the shell. The shell passes its connection in the
// command's context, and the command uses that connection instead of its own flags, the environment and the current context.
package attach
