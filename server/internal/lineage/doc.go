// Package lineage selects the backups, snapshots and log records that lead to a server's present state. A backup directory may also
// hold files of other ensembles and of branches that a recovery abandoned, and a log may hold transactions that were never committed.
// Point-in-time restore, history, undelete and the backup schedule all see the files through a History, which keeps three invariants:
//
//   - A file is used only if it provably belongs to this ensemble: by its ensemble id or, without one, by its data directory (owner.go).
//   - A state or record is used only if it is an ancestor of the present state (timelines.go).
//   - A Cursor returns a record only if it directly follows the previous one, so it stops at a restore and at a gap (cursor.go).
package lineage
