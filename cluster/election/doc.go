// Package election chooses the leader, using ZooKeeper's fast leader election.
//
// Its inputs are this server's on-disk state, the membership, and the notifications of the other servers. Its outputs are the server
// that a quorum has agreed on, and reports of memberships that this server does not know yet. An election always terminates if a quorum
// of servers can reach each other. It does not guarantee a single leader per epoch; the discovery phase in package zab does.
//
// Election is the pure decision logic. The actor around it runs one election peer for each other member, which maintains the link to
// that member.
//
// The scenarios in testdata/election pin the rules. A new rule needs a new scenario.
package election
