// Package history finds out from a server's snapshots and transaction log what a node was, who changed it, and what a deleted subtree had.
//
// It reads files alone, as they are on disk, while the server serves: in one pass, a part at a time with pauses between, and with the
// memory of its answer. Store.Hold keeps the files from being purged meanwhile. Transactions that the server hasn't applied are left out,
// because they may never have happened. So are other ensembles' files and abandoned branches, see server/internal/lineage. A value or a
// subtree is never rebuilt across missing transactions.
//
// How far back it reaches is decided by purging: the log begins before the oldest snapshot that is kept.
package history
