// Package roster decides which data directories may vote in an ensemble, based on the messages.Credentials that servers present.
//
// A roster has one entry for each server id. Only leaders and recoveries write entries, and the entry with the higher version wins, so
// two rosters of one ensemble can be merged in any order. The invariants are:
//
//   - Servers with different confirmed ensemble ids never share an election link or a leader-learner link.
//   - A directory that takes over a server id votes only after it has synchronized with an established leader, and after a quorum that
//     does not include it has stored the change. Every later quorum includes one of those servers. Without such a quorum, every
//     voter must synchronize and store the change (roll.go).
//   - A server that has stored the change refuses links with the replaced directory.
//
// # Reasons
//
// Zab assumes that a server id stands for one disk that never forgets anything. The roster enforces this: it holds the ensemble id and, for
// each server id, the id of its data directory. The leader maintains it (cluster/zab/leader_roster.go, scenarios leader/roster_*).
//
//   - The roster is a file that the leader replicates, not part of the tree or the membership. Clients can read both of those.
//   - The ensemble id is enforced only once it is confirmed. Otherwise a first leader that crashed could keep an id that no other member
//     has.
//   - Calls exchange no credentials, because "troupe status" and "troupe recover" must reach excluded servers.
//   - The acknowledgments that admit a new directory also prove that the leader had not been deposed, so it is safe to lose the
//     acceptedEpoch in the old directory.
//   - A configured member with no directory in the roster is treated as having a new directory, because a server with an outdated roster
//     cannot tell a first start from a lost disk. This has a cost: if bootstrapExpect lets two of three servers found an ensemble and one
//     of them stops, the third cannot complete a quorum unless it has synchronized before. By default this cannot happen, because the first
//     leader waits for all voters, and admits them.
//   - A member's directory that was stored without an identity is admitted on first contact.
//
// # Limits
//
// A copy of a member's own directory has the same id, so a rollback to such a copy is not detected. Neither is a standalone run that has
// left the file "origin" unchanged.
package roster
