// Package backup reads and writes backup files, from which an operator can restore an ensemble's data. A backup consists of a header
// that describes its contents, followed by a snapshot. persistence/FORMAT.md specifies the format.
//
// Invariants:
//
//   - A backup gets its final name only after it is complete, durable and verified by reading it back. An interrupted backup is a
//     temporary file.
//   - A checksum covers every byte. Records can be trusted only after Next has returned io.EOF.
//   - The writer computes the header from the tree at the snapshot's zxid, so the header can be streamed first. The reader checks the
//     header against the snapshot.
package backup
