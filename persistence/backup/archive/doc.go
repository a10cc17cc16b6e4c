// Package archive reconstructs an ensemble's state at any point in time that its backups and logs cover. It loads the newest backup or
// snapshot before that point and replays the transactions that follow.
//
// A backup directory holds files in the format of package persistence/backup, with any name that ends in Suffix. It also holds the
// finished log segments of every server that has been the leader, as log/<database id>/log.<zxid>. Segment boundaries differ between
// servers, so a reader switches from one server's log to the next by zxid. Several ensembles may share the directory, and it may hold
// branches that a recovery abandoned. Package persistence/backup/lineage selects the files that lead to the current state; no others are
// used or removed. The directory may be an s3:// URL; see package persistence/bucket. Both also have the committed part of a leader's
// unfinished segment, which remains partial if another server takes over.
//
// Invariants: a state is returned only if no transaction that it depends on is missing. Otherwise the error identifies the missing
// transactions. Every earlier state is built here, and only with memory that has been reserved; see headroom.Budget.
package archive
