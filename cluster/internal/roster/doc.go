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
package roster
