// Package final implements the final request processor, which runs in every role. It applies transactions, replies to clients and
// writes snapshots.
//
// It receives the commit processor's deliveries: transactions, reads and rejected writes. It sends frames to connections, and reports
// applied transactions to prep, the session tracker and the snapshotter.
//
// Invariants:
//
//   - Only the final stage modifies the tree, one transaction at a time, in zxid order.
//   - A watch event reaches its client before any reply that shows the newer data.
//   - Replies are prepared for a connection only up to its flow-control window (flow.go). A client that requests a lot of data or reads
//     slowly uses little memory and does not block other clients.
//   - Scans of a large tree run in many short steps (walk.go, page.go), and other requests are served in between.
//   - A panic while one client is served costs only that client's request or connection (contain.go).
//   - A snapshot captures the tree at exactly one zxid. Writes continue while it is being written.
package final
