// Package compat compares this build with the last release, as the programs and scripts of users see them. Run it with
// .ci/run compat, which builds the binaries and gives them a network namespace, because commands can fall back to default ports.
//
// Each binary runs the scripts in testdata: without a server, on its own standalone server, and on an ensemble from its own troupe init.
// The result of each line is reduced to facts that do not depend on the run: exit codes and HTTP statuses, JSON fields and their types,
// table columns and the number of fields in rows, keys, flags, metrics with their types and labels, and the names, modes and formats of
// files. Prose and most values are not compared. A fact that only one of two binaries has must be listed in testdata/accepted.txt,
// or in testdata/varying.txt if it depends on timing. The kinds of facts in testdata/additions.txt may be added without an entry.
//
// # Scripts
//
// A line is a probe. It can use the variables that session.start defines.
//
//	troupe status --json   a shell command, of which the exit code and the standard output count
//	POST /limits {…}       a request to the admin server, with an optional body or @FILE
//	word srvr              a four-letter word
//	files DIR              the files below a directory
//
// A probe must succeed on this build, so that a mistake in a script does not merely compare two errors. These prefixes change that:
//
//	fails         the probe must fail
//	await         repeat the probe until it succeeds
//	setup         do not compare the result
//	lines         also compare whole lines, without their numbers
//	until=TEXT    interrupt the command or the response after the line with this text
//	standalone    run only on the standalone server; "ensemble" is the opposite
//
// TestScriptsCoverTheProduct fails for a command, route or word that has no probe and is not in testdata/omitted.txt. With CI_KEEP=1, the
// step keeps the output and the facts of each probe next to its log.
package compat
