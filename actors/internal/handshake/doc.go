// Package handshake represents the answer to a client's connect request as a request that passes through the pipeline. The request
// processor decides the answer, the commit processor holds it back like a write, and the final stage sends it.
//
// A client that reconnects may still have requests on their way to the log: in this server's stages, on the link of another member, or in a
// custom stage of the leader. It must not be answered until each of them is either applied on this server or can never be committed.
// Otherwise it could miss a write of its own that takes effect later, and a lock recipe would leave a node behind. Three rules ensure this:
//
//   - The request processor drops further requests of an earlier connection, and the answer waits in the commit processor behind those
//     that have passed. On a standalone server that is all.
//   - When the leader validates the session, it makes this server the session's owner. From then on prep rejects the session's requests
//     from other members.
//   - The answer then waits for a sync, the barrier. Custom stages keep the order of a session, so the barrier reaches prep after the
//     change of owner and after any request that a stage holds. It completes once a quorum has confirmed the leader and this server has
//     applied all that was committed by then, and all proposals of the session.
//
// A refusal waits for the barrier too. A leader that has been replaced cannot know whether a session is alive, and the last writes of an
// expired session must not take effect after its client has moved on.
//
// If the leader fails before the barrier completes, it may have been replaced before it decided, and the next leader may not know of the
// move. The answer is then discarded, and the reconnect starts again with the validation (failover.Reconnects).
//
// A waiting client sends nothing that would keep its session alive. Its connection is therefore closed after half the session timeout, and
// its next attempt renews the session.
//
// A 0.1 leader treats the barrier as an ordinary sync, which also waits for the proposals of other sessions.
package handshake
