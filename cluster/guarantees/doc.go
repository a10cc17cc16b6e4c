// Package guarantees checks a service against the promises in the manual page "Concepts and guarantees". It is a test kit that the
// simulation, the chaos test and the kill test share.
//
// A History records the bytes that clients send and receive, so it works with any client and any workload, and with ZooKeeper as well as
// Troupe. Load generates requests that cover the whole API. The test also passes the service's log to History.Committed. Check then
// examines the history:
//
//	G1  log.go       each transaction belongs to one request, and an acknowledged write is in the log
//	    replay.go    each transaction and each reply equals the result of a complete model (internal/model)
//	    writes.go    the order of the writes and of their rejections agrees with real time
//	G2  order.go     a session's requests take effect in order, also across connections
//	G3  reads.go     a session never reads an older state than it has seen, and a sync catches up
//	G4  watches.go   a connection receives exactly the model's events, each before any reply that shows the change
//	G5  sessions.go  a session lasts for its timeout, and its ephemeral nodes disappear together
//	G7  connection.go  each request has one reply, and nothing else arrives but events
//
// The checks need no search for an order, because every reply has a zxid that places it in the log. The log is not trusted. It supplies
// the order and the times of the transactions, which no client can predict, and shows which unanswered writes took effect. Transactions
// that no recorded client has requested are applied as they are, except that the deletion of a container or a TTL node must be due.
// Without a log, Check examines only the zxids of the replies and the timeouts of sessions.
//
// Taking the order from the log makes the check exact and linear, where a search for an order would be neither. The cost is that a test
// must read the log.
//
// The checks allow no margin that the manual does not state. Connections to read-only servers are not examined, and internal/model lists
// the few operations whose results are not computed.
//
// G1 to G4 also cover the part of F1 that concerns requests: a failover executes each request once and in order. A test that knows when a
// server has no leader calls History.Leaderless, and Check then verifies F2, that the server answers no ping and no read (leaderless.go).
//
// Stored (stored.go) checks G6, that no acknowledged write is destroyed. It needs no History, but reads servers and data directories.
//
// CheckStatus (status.go) checks L4, that the health status and the probes are true. It needs no History either, but compares the answers
// of every server with probe writes, and with the effect of a stop that they declare harmless.
package guarantees
