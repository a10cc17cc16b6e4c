// Package trace serves the route /trace: the live requests of all members, and optionally each actor's steps for them. It also defines the
// Event and the Filter that `troupe trace` and the console use. A saved trace is a stream of msgpack maps with the events' JSON names as
// keys.
//
// The member that serves the route calls every member, itself included, and polls it over that call (collector.go). While a member has
// such a call (recorder.go), its connections report their requests and replies (follower.go), and those that match wait for the next poll.
// For steps, each member also notes every message that carries requests, with the range of their numbers (steplog.go). The next poll
// looks up the requests of the previous one, and waterfall.go joins the members' steps. The hot path therefore pays for each message
// instead of each request, and a filter on the result or the duration needs no guess in advance.
// A poll also reports requests that are still unanswered, and the next one asks every member where they are (waiting.go).
//
// Invariants:
//
//   - Observing changes no request's route, and an actor waits only for a lock that is held for a bounded copy.
//   - Memory is bounded. Requests that do not fit are counted, and steps that were overwritten are reported.
//   - No record contains a value or a secret. The member that serves the route hides the paths that its caller may not see.
//   - No duration is the difference between the clocks of two members.
package trace
