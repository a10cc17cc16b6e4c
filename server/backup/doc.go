// Package backup creates backups of a running ensemble. The leader creates the backup, and any member can relay it. The leader takes a
// snapshot at one exact zxid, just like its periodic snapshots and without blocking clients, and sends the file after a header that
// describes its contents. Package persistence/backup defines the file format.
//
// The leader first confirms its leadership with a quorum, so that a backup contains every write that was acknowledged before the backup
// started. The only exception is TakeIncomplete, which marks its backup as possibly incomplete.
//
// The package also saves backups on a schedule and records the server's timelines.
package backup
