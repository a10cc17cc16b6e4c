package clients

import (
	"sync"

	"github.com/troupekeeper/troupe/messages"
)

const (
	// minWindowUs is the shortest window for measuring rates, in microseconds. A shorter one would be too noisy.
	minWindowUs = 900_000
	// staleUs is the age at which a sample is too old to compute current rates.
	staleUs = 30_000_000
)

// counts holds a connection's counters at one time.
type counts struct{ requests, in, out, replies, latency int64 }

// sample holds the counters of all connections.
type sample struct {
	at    int64 // monotonic microseconds
	conns map[messages.ConnID]counts
}

// sampler keeps the counters from earlier queries, so that the next query can compute rates. It costs nothing between queries.
type sampler struct {
	mu    sync.Mutex
	older *sample
	newer *sample
}

// next records the current sample and returns an earlier sample to compare it with, or nil if no sample has a suitable age.
func (s *sampler) next(now *sample) *sample {
	s.mu.Lock()
	defer s.mu.Unlock()
	base := s.newer
	if base != nil && now.at-base.at < minWindowUs {
		base = s.older // the previous query is too recent
	} else {
		s.older, s.newer = s.newer, now
	}
	if base == nil || now.at-base.at > staleUs {
		return nil
	}
	return base
}

// rates computes the rates between two readings. Counters can decrease, because an operator may reset them.
func rates(from, to counts, us int64) Rates {
	seconds := float64(max(us, 1)) / 1e6
	r := Rates{
		OverMs: us / 1000, Requests: float64(max(to.requests-from.requests, 0)) / seconds,
		BytesIn: float64(max(to.in-from.in, 0)) / seconds, BytesOut: float64(max(to.out-from.out, 0)) / seconds,
	}
	if n := to.replies - from.replies; n > 0 {
		r.AverageUs = max(to.latency-from.latency, 0) / n
	}
	return r
}
