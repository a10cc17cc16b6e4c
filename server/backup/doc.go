// Package backup makes backups of a running ensemble: any member passes on what its leader makes. The leader takes a snapshot at one exact
// zxid, as it does for itself from time to time, and sends the file behind a head that tells what is in it; nobody waits for that. The
// file is that of package persistence/backup.
//
// A quorum confirms the leader first, so that a backup contains every write that was acknowledged before it began. The only exception
// is TakeIncomplete, which marks its file.
//
// The package also saves backups on a schedule, and records the server's timelines.
package backup
