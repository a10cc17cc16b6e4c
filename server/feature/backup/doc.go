// Package backup creates backups of a running ensemble. The leader creates the backup, and any member can relay it. The leader takes a
// snapshot at one exact zxid, just like its periodic snapshots and without blocking clients, and sends the file after a header that
// describes its contents. Package persistence/backup defines the file format.
//
// The leader first confirms its leadership with a quorum, so that a backup contains every write that was acknowledged before the backup
// started. The only exception is TakeIncomplete, which marks its backup as possibly incomplete.
//
// The confirmation is a heartbeat round, as for a sync (zab.ConfirmLeadership), and the snapshot waits until the tree has applied
// everything that was committed at that point. The round uses no session, because opening a session is a write. Without a quorum, a backup
// is taken only on explicit request.
//
// The package also saves backups on a schedule, verifies and repairs the backup directory, and records the server's timelines.
package backup
