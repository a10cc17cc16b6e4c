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
	now, old map[[sha256.Size]byte]struct{} // two generations; `old` is dropped as a whole, so an entry is kept for life to 2*life
	since    time.Time                      // when the `now` map was created
}

// `first` adds an encrypted authenticator to the cache and reports whether it is new.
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
