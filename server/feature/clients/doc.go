// Package clients reports on the ensemble's clients: their sessions, connections, watches, ephemerals and lock queues, and the
// subtrees that they use most. It can also end a session, and explain one that has ended. Any member can report on the whole ensemble.
//
// Results combine each member's own connections (collected through package members), the tree of the queried member, and session expiry
// times, which only the leader knows. Three invariants hold:
//
//   - A member that does not respond is listed in the result, so data is never omitted silently.
//   - A result contains only the node names that the caller in the context (see access.CallerOf) may list, and counts the others.
//   - The cost of a query is bounded regardless of what clients do. A member sends only the first rows of a list and counts for the
//     rest, and reads its tree in short batches so that client requests are not delayed.
//
// Each member records what happens to sessions in a Journal, which is limited in sessions and bytes. Routine events displace only each
// other. Nothing is stored on disk, and no decision of the server depends on it. A SessionStory joins the evidence of all members, states
// only what follows from it, and names the members whose evidence may be missing. Paths have fields of their own, so that ACLs can apply.
package clients
