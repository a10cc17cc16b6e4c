package stage

import "github.com/troupekeeper/troupe/messages"

// A rejection has no zxid, but its error describes the state in which prep decided it, which is the zxid Completion.After. The client must
// see it in exactly that state: after the replies to its earlier requests, and before any reply or watch event that shows a later
// transaction. Otherwise a client could read that a node does not exist and then get "node exists", although no client has created it.
// Three rules ensure this:
//
//   - A rejection reaches the commit processor before the commit of the next transaction. Prep and the leader send them in that order.
//   - The commit processor delivers it between the two transactions, together with the earlier requests of its session.
//   - The final stage answers it before it applies the next transaction, even if the client reads slowly.

// RejectionHasPlace reports whether an outcome is a rejection that belongs directly after the transaction c.After. It returns false for
// nil, for a rejection that the client's own server has decided without the tree, and for one that closes the connection without a reply.
func RejectionHasPlace(c *messages.Completion) bool {
	return c != nil && c.After != 0 && c.Err != messages.ErrOK && c.Err != messages.ErrSessionMoved
}
