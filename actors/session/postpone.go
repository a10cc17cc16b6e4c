package session

import (
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Silence does not prove that a client is dead while the ensemble cannot hear it. That has two causes:
//
//   - A member is overloaded. A client that waits for its TLS handshake cannot renew its session, and its session is not known yet.
//   - The leader has no contact with a quorum. Reports do not arrive, and clients are neither answered nor admitted.
//
// Every expiry is then postponed. The limit applies to each session, and only its client's activity resets it, so no sequence of floods and
// outages can exceed it (L9).
const (
	// A session is postponed by at most postponedTimeouts times its timeout, and by at most maxPostponedMs.
	postponedTimeouts = 3
	maxPostponedMs    = 30_000
	// overloadLinger is how long an overload counts after its last sign. Clients pause before they try again.
	overloadLinger = 3 * time.Second
	// An outage counts from a third of the shortest usual timeout, which is two ticks, and at the earliest from minOutageMs.
	minOutageMs = 500
	// overloadMark in a learner's report means that the learner is overloaded. No session has this id.
	overloadMark messages.SessionID = 0
)

// Postpone is low-level server plumbing. It renews a session that an operator has disconnected, within the limit for postponements.
type Postpone struct{ Session messages.SessionID }

func (s *wheelSession) postponeLimit() int64 {
	return min(postponedTimeouts*int64(s.timeout), maxPostponedMs)
}

// postponeOne handles Postpone.
func (w *Wheel) postponeOne(id messages.SessionID, now int64) (bucket int64, first bool) {
	if !w.Alive(id) {
		return 0, false
	}
	s := w.sessions[id]
	ticks := max(min(w.bucketFor(now, s.timeout)-s.bucket, (s.postponeLimit()-s.postponedMs)/w.tick), 0)
	total := s.postponedMs + ticks*w.tick
	bucket, first = w.place(id, s, s.bucket+ticks)
	s.postponedMs = total
	return bucket, first
}

// postpone moves the sessions that would expire now to the next tick, except for those that have reached their limit.
func (w *Wheel) postpone(now int64) (bucket int64, moved bool) {
	bucket = now/w.tick + 1
	for from := w.due + 1; from < bucket; from++ {
		for id := range w.buckets[from] {
			s := w.sessions[id]
			if total := s.postponedMs + (bucket-from)*w.tick; total <= s.postponeLimit() {
				w.place(id, s, bucket)
				s.postponedMs, moved = total, true
			}
		}
	}
	return bucket, moved
}
