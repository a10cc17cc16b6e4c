// Package cluster runs the quorum peer, which determines this server's role in its ensemble, knows the members, and provides a pipeline for
// clients while a role is established.
//
// The decisions are made by the state machine in internal/peer. This package has the actors around it: the peer actor, which performs the
// machine's effects and never waits for the disk; the disk actor, which does; and the epoch preparer. It also has the status that commands
// and metrics read. DESIGN.md shows the states and a failover.
//
//	quorum     which sets of servers may decide
//	link       connections between servers
//	election   which server leads
//	zab        one history on all servers: the leader, the learners and their synchronization
//	zookeeper  a running ZooKeeper ensemble that this server follows
package cluster
