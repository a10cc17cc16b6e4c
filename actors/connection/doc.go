// Package connection accepts clients and implements the client protocol.
//
// A connection receives bytes from its client. From other stages it receives its session, frames with replies and events, and orders to
// close. It sends batches of requests to the request processor (or the first custom stage), session touches to the session tracker, and
// bytes to the socket.
//
// Besides the phase of the protocol, a connection has three independent states: waiting (waiting.go), writing (writing.go) and closing
// (actor_socket.go). After an operator's login, another actor takes over the socket (actor_operator.go).
//
// Invariants:
//
//   - Requests are forwarded in the order in which the client sent them, and frames reach the client in the order in which they arrive
//     here. Authentication is answered here and therefore overtakes earlier requests, as in ZooKeeper.
//   - Each request gets one reply, unless a Delay asks for more. order.go decides which replies must not overtake others.
//   - Reads are also answered here, directly from the tree, if the client has no other request outstanding (stage.Reads).
//   - No actor blocks on a socket. The requests of a client that does not read its replies are only queued. All pending output shares one
//     memory budget (actor_budget.go); when that is exhausted, the connections that hold the most are closed, unless their clients keep
//     reading the replies that they have requested.
//   - A connection has only its share of requests in the pipeline (flow.go). The others wait here, and in the socket, without the session
//     expiring (liveness.go). Pings and the probes of a lease overtake them.
//   - New sessions (throttle.go) and large requests (input.go) are limited before they reach the pipeline.
//   - Requests that a Limiter delays wait here, in order, and keep their session alive (delay.go).
//   - The stages see only plain frames. ClickHouse's stream formats are translated here (intake.go, output.go).
//   - While the server has lost its leader or its lease has lapsed (waiting.go), no request is forwarded or
//     answered, except for authentication. Handshakes wait too, but only briefly.
//   - A connection removes itself from the connection table before it reports that it has closed.
package connection
