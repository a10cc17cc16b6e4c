// Package lineage selects the backups, snapshots and log records that lead to a server's present state. A backup directory may also
// hold files of other ensembles and of branches that a recovery abandoned, and a log may hold transactions that were never committed.
// Point-in-time restore, history, undelete and the backup schedule all see the files through a History, which keeps three invariants:
//
//   - A file is used only if it provably belongs to this ensemble: by its ensemble id or, without one, by its data directory (owner.go).
//   - A state or record is used only if it is an ancestor of the present state (timelines.go).
//   - A Cursor returns a record only if it directly follows the previous one, so it stops at a restore and at a gap (cursor.go).
//
// A recovery starts a new timeline, and so does a restore, but only a recovery forks the history. A member that catches up from a snapshot
// may keep uncommitted proposals at the end of its old log. They are archived and replayed only if a later state of the same epoch is known
// to be committed.
package lineage
