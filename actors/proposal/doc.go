// Package proposal makes transactions durable. On a leader it also passes them on to be proposed.
//
// In come transactions in zxid order: from prep, or on a follower or observer from the leader. The proposal stage, which only a leader
// has, sends them to the leader's actor and to the log at the same time. The sync stage appends them to the log, calls fsync once for
// everything that came meanwhile, and then acknowledges them to the leader. On a server that runs alone they are committed with that.
//
// What must always hold:
//
//   - Nothing is acknowledged before it is durable.
//   - The log has transactions in zxid order and without a gap.
//   - A change of members is in the log only after the members are stored.
//   - A failed write or fsync ends the process. A full disk doesn't: prep rejects writes until there is room.
//   - Nothing is acknowledged from a log that has lost files, until a snapshot and a new log have been written (actor_repair.go).
package proposal
