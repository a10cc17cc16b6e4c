//go:build browser

package browser

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"
)

// reader is a client that reads a node continuously while the console is in use, to measure the console's effect on latency.
type reader struct {
	t      *testing.T
	mu     sync.Mutex
	took   []time.Duration // read latencies since the last phase
	enough chan struct{}   // closed and set to nil after minReads reads
}

const (
	readEvery = time.Millisecond
	minReads  = 3000
)

// readAlong starts a reader. It reads only if -large is set.
func (s *site) readAlong(path string) *reader {
	enough := make(chan struct{})
	r := &reader{t: s.t, enough: enough}
	if *largeFlag == 0 {
		return r
	}
	c := s.connect()
	ctx, stop := context.WithCancel(s.t.Context())
	var done sync.WaitGroup
	s.t.Cleanup(func() { stop(); done.Wait() })
	done.Go(func() {
		tick := time.NewTicker(readEvery)
		defer tick.Stop()
		for ctx.Err() == nil {
			begin := time.Now()
			if _, _, err := c.Get(ctx, path); err != nil {
				return
			}
			r.add(time.Since(begin))
			<-tick.C
		}
	})
	<-enough
	return r
}

func (r *reader) add(took time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.took = append(r.took, took); len(r.took) == minReads && r.enough != nil {
		close(r.enough)
		r.enough = nil
	}
}

// phase logs the read latencies since the previous phase.
func (r *reader) phase(what string) {
	r.t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.took) == 0 {
		return
	}
	slices.Sort(r.took)
	at := func(part float64) time.Duration {
		return r.took[int(part*float64(len(r.took)-1))].Round(time.Microsecond)
	}
	r.t.Logf("%s: %d reads of another client, p50 %v, p99 %v, longest %v", what, len(r.took), at(0.5), at(0.99), at(1))
	r.took = nil
}
