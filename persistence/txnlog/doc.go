// Package txnlog implements the transaction log. The caller appends transactions as opaque bytes, in zxid order. They are durable after
// Sync, and a Reader returns the same bytes in the same order. A Log appends records and a Reader reads them. The function Check
// verifies a log, and the function Cut removes everything after a damaged record. persistence/FORMAT.md specifies the format.
//
// Invariants:
//
//   - After any crash, a record covered by Sync is read back intact and in order, or the log is rejected with a disk.DamageError. Bytes
//     that were never durable are truncated and reported in a Notice. They are never mistaken for records.
//   - Zxids have no gaps. Counters are consecutive within an epoch, and a later epoch starts with counter 1.
//   - After a failed write or fsync, every call returns that error.
//
// A Log belongs to one goroutine. It has no clock and starts no goroutine, and every call is synchronous.
//
// # Design rationale
//
// After a failed fsync, the kernel may return records that are not on disk, and no later fsync writes them. Open therefore rewrites
// every byte that no later record proves to be durable. Usually those bytes are the last batch. If the owner calls Mark when it is
// idle, they are only the mark, which is an empty record.
//
// A torn batch must be truncated, but damage must stop the server; see classify. Each record stores how much of the segment was durable
// when the record was created, so an intact record after a bad offset can prove that the data at that offset was once valid. A checksum
// per batch could not prove that, and a separate file of durable lengths would need a second fsync. The cost is four bytes per record
// and a segment limit of 4 GiB.
//
// A record's checksum is seeded with its segment and its offset. Otherwise the search for records after a bad offset could mistake part
// of a client's data for a record. The cost is that records cannot be copied to another offset.
//
// A torn tail is truncated before anything is appended. Otherwise an old intact record in the tail could later end up directly after a
// new record and be read as its successor.
//
// Space for the next segment is reserved in a separate file, which gets its final name when its first record is written. Until then the
// space can be released. The cost is up to two segments of disk space, even for a small server.
//
// Old segments are not recycled, although recycling would avoid writing zeros ahead of small batches. A reader would treat the old
// contents after the new records as an unfinished batch. It would search all of the old contents for intact records, and report damage
// if client data resembled records too closely. Also, the checksum seeds cannot distinguish all segments: a seed is computed from a
// header that ends with its own checksum, which leaves only 65536 possible seeds.
//
// The log is written through the page cache. With O_DIRECT, a sync of a few kilobytes is about one sixth faster, and a sync of a single
// record is no faster. However, every mark would wait for the disk, and so would every reader of the end of the log.
//
// Options.NoSync skips only the fsync of batches. Headers, file names and completed segments are still durable, so after a power
// failure the log remains readable and loses only its end.
package txnlog
