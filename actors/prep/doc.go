// Package prep implements the prep request processor, which runs on the leader or a standalone server and decides the outcome of each
// write.
//
// It receives writes from all servers. A valid write becomes a transaction with the next zxid and goes to the proposal stage or the
// log. A rejected write goes to the commit processor of the client's server, with its error code and the preceding zxid. In an ensemble it
// passes the leader actor, which waits for a quorum to confirm the leadership.
//
// Invariants:
//
//   - A write is validated against the tree plus all transactions that are proposed but not yet applied, so the outcome does not depend
//     on how far the tree lags.
//   - Zxids have no gaps, and a rejected write does not consume one.
//   - A transaction describes the resulting state. No later stage can reject it, and applying it needs no checks.
//   - Whatever a client requests, the transaction is small enough to be logged, sent to all servers and read back by them.
//   - A session's writes are rejected after the session is closed, and when they come from a server other than the session's owner.
//   - A request that makes validation panic is rejected with a system error, and affects no other request (contain.go).
//
// Processor holds the logic and does not depend on actors; actor.go drives it. Each group of operations has its own file.
package prep
