// Package operate contains what several commands share: flags that select a server or a backup key, calls of admin routes, output
// formatting, confirmation prompts, suggestions for misspelled names, the configuration of offline commands, and Unix process control.
//
// An operator command can also run inside the shell, which passes a [Shell] in the command's context. The command then uses that connection
// instead of its own flags, the environment and the current context.
package operate
