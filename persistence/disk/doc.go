// Package disk is the file system abstraction for all data that must survive a power failure. The errors that it returns indicate
// whether names and contents are durable.
//
// FS has two implementations. OSFS is the real file system. MemFS is an in-memory file system that tracks what would survive a power
// failure (CrashClone). Embedded servers and restores use MemFS too, so it is not test-only code. Package disktest injects faults.
//
// Invariants:
//
//   - A file gets its final name only after its contents are durable (WriteFileAtomic, Publish). It counts as removed only after its
//     directory is synced.
//   - A failed write or fsync is never retried. Later reads may return data that is not on disk, so after a restart the server rewrites
//     any data that it cannot prove to be durable (SyncNames does this for names).
//   - A file that has lost contents that were once durable causes a DamageError, which names the file, the offset and the remedy.
//   - The package has no clock or random source of its own, so the same calls produce the same disk contents.
package disk
