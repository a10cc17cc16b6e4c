// Package cmdline has the error for an invalid command line, which the commands in cmd and in bench share.
package cmdline
