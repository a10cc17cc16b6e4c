// Package help describes a tree of commands in three formats: the usage text of --help, man pages, and the manual's command reference.
// All three are derived from the definitions that parse the command line, and do not depend on the machine. A test writes the last one.
//
// It also finds, searches and prints the pages of the manual.
package help
