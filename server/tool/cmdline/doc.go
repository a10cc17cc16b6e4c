// Package cmdline has what the commands in cmd and in bench share: the error for an invalid command line, and the syntax of package
// notation for numeric flags.
package cmdline
