// Package commit implements the commit processor, which runs in every role and matches requests with their outcomes.
//
// It receives the requests of this server's clients in session order, committed transactions in zxid order, and the outcomes of
// requests that completed without a transaction. It sends a single sequence of deliveries to the final stage.
//
// Invariants:
//
//   - Transactions are delivered in zxid order, without gaps.
//   - A session's requests are delivered in order, except for pings.
//   - A rejected write is delivered after all transactions that were proposed before it, and before the next one.
//   - A request goes to a new leader only if it has had no effect, and no later write of its session has (catch_up.go).
package commit
