// Package quarantine owns the files that a repair or a truncation has set aside, which the manual calls kept files.
//
// A repair deletes nothing. It renames a file to "kept.NUMBER.NAME" in the same directory, which needs no free space, and which no release
// reads at a start. The files of one repair share their number, and numbers increase.
package quarantine
