// Package rejection defines the place of a rejected write among the transactions.
//
// A rejection has no zxid, but its error describes the state in which prep decided it, which is the zxid Completion.After. The client must
// see it in exactly that state: after the replies to its earlier requests, and before any reply or watch event that shows a later
// transaction. Otherwise a client could read that a node does not exist and then get "node exists", although no client has created it.
// Three rules ensure this:
//
//   - A rejection reaches the commit processor before the commit of the next transaction. Prep and the leader send them in that order.
//   - The commit processor delivers it between the two transactions, together with the earlier requests of its session.
//   - The final stage answers it before it applies the next transaction, even if the client reads slowly.
package rejection
