// Package txnlog is the transaction log. Transactions come in as bytes with their zxids, in order; after Sync they are durable,
// and a Reader gives back the same bytes in the same order. Log appends, Reader reads, Check verifies, Cut gives up what follows
// damage. persistence/FORMAT.md describes the bytes.
//
// What must always hold:
//
//   - A record that Sync has covered is read back after any crash, whole and in its place, or the log is refused with a
//     disk.DamageError. Bytes that were never durable are cut off and reported in a Notice, never taken for records.
//   - Zxids have no holes: within an epoch counters follow each other, and a later epoch begins with counter 1.
//   - After a failed write or fsync every call returns that error.
//
// A Log belongs to one goroutine and has no clock and no goroutine of its own; each call returns when it is done.
//
// # Reasons
//
// After a failed fsync the system may show records that the disk doesn't have, and no later fsync writes them. So Open writes again what no
// record attests to be durable. It is the last batch, or nothing but a mark where the owner calls Mark when it has nothing to append.
//
// A torn batch must be cut off, and damage must stop the server; see classify. Each record says how much of the segment was durable
// when the record was made, so a whole record behind a bad spot proves that the spot was once good. A checksum for each batch could
// not prove that, and a file of durable lengths would need a second fsync. The cost is four bytes a record and segments below 4 GiB.
//
// A record's checksum begins with its segment and its offset. Otherwise a search for records behind a bad spot could find one in a
// value that a client stored. The cost is that records can't be copied to another offset.
//
// A torn end is truncated before anything is appended. Otherwise an old whole record behind the cut could one day stand right behind
// a new one and be read as its successor.
//
// The space for the next segment is reserved in a file of its own, which gets its name with its first record and can be given back.
// The cost is up to two segments of disk for a small server.
//
// Old segments aren't used again, although their blocks would spare the zeros that are written ahead of small batches. A reader takes what
// an old segment has behind the new records for an unfinished batch. It searches all of that for whole records, and stops at damage if
// values that clients have stored look too much like them. Nor do seeds tell all segments apart: a header ends with its own checksum, which
// leaves 65536 seeds.
//
// The log is written through the system's cache. With O_DIRECT a sync of some kilobytes is about a sixth quicker, and one of a single
// record not at all; but each mark would wait for the disk, and so would whoever reads the end of the log.
//
// Options.NoSync skips the fsync of batches alone. Headers, names and finished segments are durable all the same, so the log stays
// readable after a power cut and only loses its end.
package txnlog
