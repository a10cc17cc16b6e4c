// Package terminal implements the shell's user interface: line editing, output and paging. It is independent of commands and
// servers, so that all rules for drawing on the terminal are in one place.
//
// Three writers share the terminal: the running command, watch events, which can arrive at any time, and the line editor. An event is
// always printed between two lines of output or above the prompt, never inside a line.
package terminal
