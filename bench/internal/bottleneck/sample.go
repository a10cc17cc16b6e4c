//go:build unix

package bottleneck

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// A server keeps the timings of only the last few thousand batches. The sampler therefore polls continuously during the run. It fetches
// the timings of the slowest writes and of some writes with a latency near the median.
const (
	sampleInterval = 100 * time.Millisecond
	slowestSamples = 5
	searchStep     = 25 // zxids per request
	maxSearched    = 2000
)

// sampler collects the replies to writes and fetches the stage timings of some of them.
type sampler struct {
	ports []*adminport.Port

	mu      sync.Mutex
	replies []load.Reply // received since the last poll

	typical map[int]Write // one write for each latency, in steps of 1%, because the median is unknown until the run ends
	slowest []Write       // slowest first
	failed  error         // the last error from an admin port
}

func (s *sampler) record(r load.Reply) {
	s.mu.Lock()
	s.replies = append(s.replies, r)
	s.mu.Unlock()
}

// run polls until ctx is done, and then once more. The end of a run does not cancel an admin request in flight, because the sampled
// writes in that request would be lost.
func (s *sampler) run(ctx context.Context) {
	requestCtx := context.WithoutCancel(ctx)
	ticker := time.NewTicker(sampleInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			s.sample(requestCtx)
		case <-ctx.Done():
			s.sample(requestCtx)
			return
		}
	}
}

func (s *sampler) sample(ctx context.Context) {
	s.mu.Lock()
	replies := s.replies
	s.replies = nil
	s.mu.Unlock()
	if len(replies) == 0 {
		return
	}
	slices.SortFunc(replies, func(a, b load.Reply) int { return cmp.Compare(b.Latency, a.Latency) })
	top, middle := min(slowestSamples, len(replies)), replies[len(replies)/2].Latency
	slices.SortFunc(replies[top:], func(a, b load.Reply) int { return cmp.Compare((a.Latency - middle).Abs(), (b.Latency - middle).Abs()) })
	if s.typical == nil {
		s.typical = make(map[int]Write)
	}
	// In a pipelined load, only one write per batch has complete timings, so the search continues outward from the median.
	for from, done := 0, false; !done && from < min(len(replies), maxSearched); from += searchStep {
		for i, w := range s.fetchTimings(ctx, replies[from:min(from+searchStep, len(replies))]) {
			if w.own() != nil {
				s.typical[int(100*math.Log1p(float64(w.LatencyUS)))] = w
				s.slowest = append(s.slowest, w)
				done = from+i >= top
			}
		}
		done = done || s.failed != nil
	}
	slices.SortFunc(s.slowest, func(a, b Write) int { return cmp.Compare(b.LatencyUS, a.LatencyUS) })
	s.slowest = s.slowest[:min(len(s.slowest), slowestSamples)]
}

// fetchTimings queries all servers for the stage timings of the given writes.
func (s *sampler) fetchTimings(ctx context.Context, sampled []load.Reply) []Write {
	writes, zxids := make([]Write, len(sampled)), make([]string, len(sampled))
	for i, r := range sampled {
		zxids[i] = fmt.Sprintf("%#x", uint64(r.Zxid))
		writes[i] = Write{Zxid: zxids[i], LatencyUS: r.Latency.Microseconds()}
	}
	for _, port := range s.ports {
		known, err := getTimings(ctx, port, zxids)
		if err != nil {
			s.failed = err
			continue
		}
		for _, k := range known {
			if i := slices.Index(zxids, k.Zxid); i >= 0 {
				writes[i].Servers = append(writes[i].Servers, Stages{Admin: port.String(), Own: k.Whole, TotalUS: k.Total, PartsUS: k.Parts})
			}
		}
	}
	for i := range writes {
		if own := writes[i].own(); own != nil {
			own.clip(writes[i].LatencyUS)
			writes[i].RestUS = writes[i].LatencyUS - own.TotalUS
		}
	}
	return writes
}

// clip removes the time after the client received the reply, so that the stages add up to at most the latency. The server reads its clock
// after it has written the reply, and may be descheduled in between, often in favor of the client that the reply has woken.
func (s *Stages) clip(latencyUS int64) {
	s.TotalUS = 0
	for _, name := range partNames {
		if us, ok := s.PartsUS[name]; ok {
			s.PartsUS[name] = min(us, latencyUS-s.TotalUS)
			s.TotalUS += s.PartsUS[name]
		}
	}
}

// median returns the sampled write whose latency is closest to the given value, in microseconds.
func (s *sampler) median(us float64) (nearest *Write) {
	off := func(w *Write) float64 { return max(us-float64(w.LatencyUS), float64(w.LatencyUS)-us) }
	for _, w := range s.typical {
		if nearest == nil || off(&w) < off(nearest) {
			nearest = &w
		}
	}
	return nearest
}
