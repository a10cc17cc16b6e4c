// Package shellenv computes the variables that sourcing a shell file would set, without running any program or writing any file.
//
// It evaluates assignments, parameter expansion, tests, branches, loops, functions and sourced files. A part of a value that cannot be
// computed, such as the output of a program, is a Gap. A placeholder rune represents the gap inside the value, so the gap follows the value
// through later assignments, and the caller can decide for each word whether the missing text matters. Read is for the client commands: it
// accepts only plain assignments, reads no other file, and reports the lines that it has skipped.
//
// If a condition cannot be decided, both branches are evaluated. A word that only one branch produces ends with the placeholder of the
// condition. A word without a placeholder is therefore the same in every possible run of the file.
package shellenv
