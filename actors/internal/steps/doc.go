// Package steps lets an actor on a shared loop handle a long message in short steps, between which the other actors of the loop run.
//
// The handler runs as a coroutine: only while the actor has its turn, and never in parallel with it. Its code therefore stays sequential
// and deterministic.
//
// Invariants:
//
//   - Messages are handled one at a time and in order, except those that the handler takes with Runner.Offer.
//   - A message whose handling has begun is finished before the actor stops, unless the handler itself abandons it.
package steps
