package clients

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/final"
)

const (
	// measureFor is how long a member counts requests for one query.
	measureFor = time.Second
	// scanFor limits the time in which a member counts its watches.
	scanFor = 2 * time.Second
	// subtreesTimeout is how long the members may take to respond.
	subtreesTimeout = scanFor + callTimeout
	// maxMeasurements limits the concurrent measurements of a member, because each adds work to every request.
	maxMeasurements = 8
)

var errTooManyMeasurements = fmt.Errorf("it is already measuring for %d other queries", maxMeasurements)

// meter counts a member's traffic by path, but only while a query waits for the result. Equal queries share one measurement.
type meter struct {
	rt      *engine.Runtime
	mu      sync.Mutex
	running []*measurement
}

// measurement is the traffic during measureFor.
type measurement struct {
	query   subtreeQuery
	table   *subtreeTable // immutable once done is closed
	seconds float64
	done    chan struct{}
}

// start returns a running measurement for the query. It ends by itself.
func (m *meter) start(q subtreeQuery) (*measurement, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, one := range m.running {
		if one.query == q {
			return one, nil
		}
	}
	if len(m.running) >= maxMeasurements {
		return nil, errTooManyMeasurements
	}
	weight := func(u usage) int64 { return u.requests }
	if q.By == "bytes" {
		weight = func(u usage) int64 { return u.in + u.out }
	}
	one := &measurement{query: q, table: newSubtreeTable(q.Path, q.Depth, weight), done: make(chan struct{})}
	m.running = append(m.running, one)
	observe := m.observe
	m.rt.Metrics.PathObserver.Store(&observe)
	began := m.rt.Clock.MonoUs()
	m.rt.Clock.After(measureFor, func() { m.finish(one, began) })
	return one, nil
}

func (m *meter) finish(one *measurement, beganUs int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.running = slices.DeleteFunc(m.running, func(other *measurement) bool { return other == one }); len(m.running) == 0 {
		m.rt.Metrics.PathObserver.Store(nil)
	}
	one.seconds = float64(max(m.rt.Clock.MonoUs()-beganUs, 1)) / 1e6
	close(one.done)
}

func (m *meter) observe(t engine.PathTraffic) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, one := range m.running {
		one.table.add(t.Path, usage{requests: int64(t.Requests), in: int64(t.In), out: int64(t.Out)})
	}
}

// ownSubtrees measures this member's traffic and counts its watches. A subtree can occur twice in the result, once for each.
func (s *Service) ownSubtrees(ctx context.Context, q subtreeQuery) (*Subtrees, error) {
	if err := q.check(); err != nil {
		return nil, err
	}
	traffic, err := s.meter.start(q)
	if err != nil {
		return nil, err
	}
	own := &Subtrees{}
	watches := newSubtreeTable(q.Path, q.Depth, func(u usage) int64 { return u.watches })
	if err := s.countWatches(ctx, watches); err != nil {
		own.Missing = []Missing{{Member: s.env.Members.Self(), Problem: "only some of its watches were counted: " + err.Error()}}
	}
	select {
	case <-traffic.done:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	row := func(path string, u usage) Subtree {
		rate := func(n int64) float64 { return float64(n) / traffic.seconds }
		return Subtree{Path: path, Requests: rate(u.requests), BytesIn: rate(u.in), BytesOut: rate(u.out), Watches: u.watches}
	}
	var total usage
	for _, table := range []*subtreeTable{traffic.table, watches} {
		total.add(table.total)
		own.Approximate = own.Approximate || table.pruned
		for _, e := range table.entries {
			own.Subtrees = append(own.Subtrees, row(e.path, e.usage))
		}
	}
	own.Total = row(q.Path, total)
	return own, nil
}

func (s *Service) countWatches(ctx context.Context, table *subtreeTable) error {
	v := s.env.View()
	if v == nil {
		return nil
	}
	scan, cancel := context.WithTimeout(ctx, scanFor)
	defer cancel()
	for next := 0; scan.Err() == nil; {
		part, err := ask[*final.PathWatches](ctx, s, v.Final, final.WatchedPaths{From: next})
		if err != nil {
			return err
		}
		for i, path := range part.Paths {
			table.add(path, usage{watches: int64(part.Watchers[i])})
		}
		if next = part.Next; next == 0 {
			return nil
		}
	}
	return errors.New("there are too many to count in " + scanFor.String())
}
