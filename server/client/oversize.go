package client

import "github.com/troupekeeper/troupe/messages/jute"

const (
	// minSuspectSize is the size in bytes up to which a request is never suspected of being too large.
	minSuspectSize = 1024
	// maxSuspectLosses is how often a connection must break under a suspect request alone before the request is reported as too large.
	maxSuspectLosses = 2
)

// sizeCheck finds requests that exceed the server's jute.maxbuffer. A server does not publish that limit, and closes the connection
// without a reply when a request exceeds it. A request that may be too large is therefore sent alone, so that it cannot fail other calls
// and a connection loss can be attributed to it. This applies to a request above the default limit, and to one as large as a request that
// was in flight when a connection broke. It stops applying when the server has replied to a request of that size.
type sizeCheck struct {
	accepted int   // size of the largest request with a reply on this connection
	suspect  int   // size from which requests may exceed a lowered limit; 0 if there is no suspicion
	losses   int   // connections that broke under a suspect request alone
	alone    *Call // the request that is in flight alone, or nil
}

// admit reports whether the writer may send call now. idle means that no request is in flight.
func (s *sizeCheck) admit(call *Call, idle bool) bool {
	if s.alone != nil {
		return false
	}
	risky := call.size > jute.DefaultFrameLimit || s.suspect > 0 && call.size >= s.suspect
	if !risky || call.size <= s.accepted || call.credential != nil {
		return true
	}
	if idle {
		s.alone = call
	}
	return idle
}

// replied records that the server has accepted the size of call.
func (s *sizeCheck) replied(call *Call) {
	s.accepted = max(s.accepted, call.size)
	if call.size >= s.suspect {
		s.suspect, s.losses = 0, 0
	}
	if call == s.alone {
		s.alone = nil
	}
}

// connectionLost records a connection loss with the given calls in flight. It reports whether s.alone is to be considered too large.
func (s *sizeCheck) connectionLost(pending *callList) (tooLarge bool) {
	alone, accepted := s.alone, s.accepted
	s.alone, s.accepted = nil, 0
	if alone != nil {
		if alone.size > jute.DefaultFrameLimit {
			return true
		}
		s.losses++
		return s.losses >= maxSuspectLosses
	}
	largest := 0
	for call := pending.head; call != nil; call = call.next {
		largest = max(largest, call.size)
	}
	if largest > max(accepted, minSuspectSize) {
		s.suspect = largest // larger requests than an earlier suspect were sent alone, so this only lowers the size
	}
	return false
}
