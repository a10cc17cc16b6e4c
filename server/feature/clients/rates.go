package clients

import (
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

const (
	// minWindowUs is the shortest window for measuring rates, in microseconds. A shorter one would be too noisy.
	minWindowUs = 900_000
	// staleUs is the age at which a sample is too old to compute current rates.
	staleUs = 30_000_000
)

// counts holds a connection's counters at one time.
type counts struct{ requests, in, out, replies, latency int64 }

// add adds the increase between two readings. Counters can decrease, because an operator may reset them.
func (c *counts) add(from, to counts) {
	c.requests += max(to.requests-from.requests, 0)
	c.in += max(to.in-from.in, 0)
	c.out += max(to.out-from.out, 0)
	c.replies += max(to.replies-from.replies, 0)
	c.latency += max(to.latency-from.latency, 0)
}

// sample holds the counters of all connections.
type sample struct {
	at    int64 // monotonic microseconds
	conns map[messages.ConnID]counts
	// closed has the traffic after this sample of the connections that have closed since, for at most maxGroups origins.
	closed map[origin]closedRow
}

// origin identifies the closed connections that share a row.
type origin struct {
	host, users string
	tls         bool
}

type closedRow struct {
	Client
	traffic counts
}

// sampler keeps the counters from earlier queries, so that the next query can compute rates. It costs nothing without recent queries.
type sampler struct {
	mu    sync.Mutex
	older *sample
	newer *sample
}

// next records the current sample. It returns an earlier sample to compare it with, or nil if no sample has a suitable age, and the rows
// for the connections that have closed in between.
func (s *sampler) next(now *sample) (base *sample, closed []Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	base = s.newer
	if base != nil && now.at-base.at < minWindowUs {
		base = s.older // the previous query is too recent
	} else {
		s.older, s.newer = s.newer, now
	}
	if base == nil || now.at-base.at > staleUs {
		return nil, nil
	}
	for _, row := range base.closed {
		row.Now = rates(counts{}, row.traffic, now.at-base.at)
		closed = append(closed, row.Client)
	}
	return base, closed
}

// addClosed keeps the traffic of a connection that is closing, if a later query can compute rates.
func (s *sampler) addClosed(id messages.ConnID, stats *engine.ConnStats, users []string, nowUs int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, base := range []*sample{s.older, s.newer} {
		if base == nil || nowUs-base.at > staleUs {
			continue
		}
		key := origin{text.Host(stats.Remote), strings.Join(users, " "), stats.Encrypted.Load()}
		row, known := base.closed[key]
		if !known {
			if len(base.closed) >= maxGroups {
				continue
			}
			row.Client = Client{State: Closed, Address: key.host, Users: append([]string{}, users...), TLS: tlsOf(stats)}
		}
		row.Closed++
		row.traffic.add(base.conns[id], countsOf(stats))
		base.closed[key] = row
	}
}

// rates computes the rates between two readings.
func rates(from, to counts, us int64) Rates {
	var c counts
	c.add(from, to)
	seconds := float64(max(us, 1)) / 1e6
	r := Rates{
		OverMs: us / 1000, Requests: float64(c.requests) / seconds, BytesIn: float64(c.in) / seconds, BytesOut: float64(c.out) / seconds,
	}
	if c.replies > 0 {
		r.AverageUs = c.latency / c.replies
	}
	return r
}
