// Package screen fits output to the width of a terminal so that it does not wrap: long lines are truncated and tables drop columns.
// It also provides the progress line of all commands, and the Writer that keeps untrusted text from controlling the terminal.
//
// A width of 0 means unlimited. Output to a file or a pipe is never shortened.
package screen
