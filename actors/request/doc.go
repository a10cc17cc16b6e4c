// Package request implements the request processor, the first stage for the requests of a server's own clients. It runs in every role.
//
// It receives batches of requests, and the handshakes of clients that open or reattach a session. Every request goes to the commit
// processor. Writes, syncs and the first linearizable read of a batch also go to prep, which for a follower or observer runs on the
// leader. Both copies carry the same request id, which the commit processor uses to match the outcome.
//
// Invariants:
//
//   - The commit processor receives a session's requests in order, and receives each one before prep does.
//   - Request ids increase and are never reused. They continue from one pipeline to the next, and each process starts at a random
//     number.
//   - A session is attached to one connection. Its requests from any other connection are dropped.
//   - A reconnect is answered only after the requests of the session's earlier connections (actors/stage/handshake.go).
//
// If the number of requests in the pipeline is limited, the excess waits here (throttle.go).
//
// This package also manages local sessions, which only this server knows.
package request
