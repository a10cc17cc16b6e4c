// Package userfile opens and creates the files that users name on a command line.
//
// Invariants:
//
//   - An input is read from the same bytes every time. A pipe or a gzip file is first copied to a temporary file, so a truncated
//     stream fails before the command has changed anything. The temporary file has no name, so it disappears however the process exits.
//   - A canceled context interrupts an open or a read that is blocked on a pipe or a terminal.
//   - An output file gets its name only when it is complete and durable.
//   - A file that has contents is replaced only if the Target permits it, and the user is notified.
package userfile
