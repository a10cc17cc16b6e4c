// Package guarantees checks a service against the promises in the manual page "Concepts and guarantees". It is a test kit that the
// simulation and the chaos tests share.
//
// A History records the bytes that clients send and receive, and nothing else. It therefore works with any client and any workload, and
// with ZooKeeper as well as Troupe. Check then examines the history:
//
//	G1  writes.go    writes are linearizable, and acknowledged writes are not lost
//	G2  order.go     a session's requests take effect in order, also across connections
//	G3  reads.go     a session never reads an older state than it has seen, and a sync catches up
//	G4  watches.go   a watch event precedes every reply that shows the change
//	G5  sessions.go  a session lasts for its timeout, and its ephemeral nodes disappear together
//
// G1 to G4 also cover the part of F1 that concerns requests: a failover executes each request once and in order. A test that knows when a
// server has no leader calls History.Leaderless, and Check then verifies F2, that the server answers no ping and no read (leaderless.go).
//
// Stored (stored.go) checks G6, that no acknowledged write is destroyed. It needs no History, but reads servers and data directories.
//
// CheckStatus (status.go) checks L4, that the health status and the probes are true. It needs no History either, but compares the answers
// of every server with probe writes, and with the effect of a stop that they declare harmless.
//
// The checks of a History need no search for an order, because every reply has a zxid that places it in the service's own order. They
// verify that this order agrees with real time and with the contents of the replies (nodes.go).
//
// A violation is reported only if no correct service could have sent the replies. A write without a reply may or may not have taken
// effect, so each such write makes the checks more lenient. A workload gets the most out of them if it writes unique values and reads
// them back, because a read then reveals the zxid of an unanswered write. Every client that writes to the nodes must be recorded.
//
// Persistent watches, ACLs, multiRead and the contents of Keeper's listings are not examined, nor are connections to read-only servers.
package guarantees
