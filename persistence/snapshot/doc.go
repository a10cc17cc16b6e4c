// Package snapshot implements the container format of snapshot files. A Writer stores records as opaque bytes, and a Reader returns the
// same bytes in the same order. Package tree defines the meaning of the records. persistence/FORMAT.md specifies the format.
//
// Invariants:
//
//   - A snapshot gets its final name only after it is complete and durable. An interrupted snapshot is a temporary file.
//   - A checksum covers every byte, and each block's checksum continues from that of the previous block. Records can be trusted only
//     after Next has returned io.EOF.
//   - A damaged length field cannot cause an allocation larger than the file.
//
// A snapshot is written while the transaction log is in use, often on the same disk, where an fsync of the log waits for an fsync of
// the snapshot. The Writer therefore calls fsync every few megabytes instead of once at the end, and starts writeback between those
// calls.
package snapshot
