// Package backup creates backups of a running ensemble, on request and on a schedule. It also archives the log, verifies and repairs the
// backup directory, and records the server's timelines. The leader takes a snapshot at one exact zxid, without blocking clients, and any
// member can relay the file. Package persistence/backup defines its format.
//
// A backup contains every write that was acknowledged before it started. The leader confirms its leadership with a heartbeat round, as for
// a sync, and waits until the tree has applied everything that was committed by then. The round uses no session, because opening one is a
// write. Without a quorum, a backup is taken only on explicit request, and TakeIncomplete marks it as possibly incomplete.
//
// Once per term, the leader reads each file that a restore of the newest state needs, at verifyBytesPerSecond. That is a task of its own,
// because a hung share must not stop the verification of the data directory. When a server stops, it archives the rest of its log. A
// follower leaves that to its leader, unless it has led recently. A member without a leader uses the last zxid that it knew to be
// committed.
package backup
