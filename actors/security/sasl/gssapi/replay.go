package gssapi

import (
	"crypto/sha256"
	"sync"
	"time"
)

// replayCache remembers accepted authenticators for as long as their timestamps would still be accepted. Only clients with a valid
// ticket add entries, so unauthenticated clients cannot fill it.
type replayCache struct {
	life time.Duration // length of the window in which an authenticator is accepted

	mu       sync.Mutex
	now, old map[[sha256.Size]byte]struct{} // old is dropped as a whole; entries last one to two times life
	since    time.Time                      // when now was created
}

// first records an encrypted authenticator and reports whether it has not been seen before.
func (r *replayCache) first(authenticator []byte, at time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if age := at.Sub(r.since); age >= r.life || r.now == nil {
		r.old = r.now
		if age >= 2*r.life {
			r.old = nil
		}
		r.now, r.since = map[[sha256.Size]byte]struct{}{}, at
	}
	sum := sha256.Sum256(authenticator)
	_, recent := r.now[sum]
	_, earlier := r.old[sum]
	r.now[sum] = struct{}{}
	return !recent && !earlier
}
