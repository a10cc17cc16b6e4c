// Package proposal makes transactions durable and, on a leader, hands them over to be proposed.
//
// Transactions arrive in zxid order, from prep or, on a follower or observer, from the leader. The proposal stage, which exists only on
// a leader, sends them to the leader actor and to the log concurrently. The sync stage appends them to the log, calls fsync once for
// everything that has arrived in the meantime, and then acknowledges them to the leader. On a standalone server, the fsync commits
// them.
//
// Invariants:
//
//   - Nothing is acknowledged before it is durable.
//   - The log contains transactions in zxid order, without gaps.
//   - A reconfiguration is logged only after the new membership has been stored.
//   - A failed write or fsync stops the process. A full disk does not; prep rejects writes until there is space.
//   - If the log has lost files, nothing is acknowledged until a snapshot and a new log have been written (actor_repair.go).
package proposal
