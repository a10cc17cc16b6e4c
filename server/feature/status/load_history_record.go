package status

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// callRecords is the name of the call that returns the records after the positions in its argument.
	callRecords = "course-records"
	// copyInterval is how often the leader copies the new records of all members, and each other member copies those of the leader.
	copyInterval = 5 * time.Second
	// idleCopyInterval applies while the records show nothing new, because each call costs a connection and its TLS handshake.
	idleCopyInterval = time.Minute
)

// recorder fills a server's courseLog. The copies keep a member's records available while it is down, and after it has restarted.
type recorder struct {
	// Only the collector's task uses detector, totals and lag, and only copyTask uses copiedUs.
	detector eventDetector
	totals   totals                      // at the last sample
	lag      map[messages.ServerID]int64 // see loadSample.Lag
	copyTask *feature.Task               // nil on a standalone server
	copiedUs int64
	watched  atomic.Bool // Charts was called since the last copy

	mu  sync.Mutex
	log courseLog
}

// withLog calls f with exclusive access to the log.
func (c *Collector) withLog(f func(l *courseLog, nowUs int64)) {
	c.recorder.mu.Lock()
	defer c.recorder.mu.Unlock()
	f(&c.recorder.log, c.env.Runtime.Clock.MonoUs())
}

func (c *Collector) record(r record) {
	r.Member = c.env.Members.Self()
	c.withLog(func(l *courseLog, nowUs int64) {
		r.Us = nowUs
		l.add(nowUs, r)
	})
}

// recordChanges records the events since the last round, and updates the highest lag of the interval.
func (c *Collector) recordChanges() {
	var events []event
	if s, ok := c.env.Ensemble(); ok {
		events = c.recorder.detector.ensemble(s)
		c.measureLag(s)
	}
	pauseMs := c.env.Runtime.Metrics.LongestPauseMs.Load()
	stall := c.env.Runtime.DiskStall()
	events = append(events, c.recorder.detector.health(c.env.Members.Self(), pauseMs, stall.Stalled || stall.BackgroundStalled)...)
	for _, e := range append(events, c.recorder.detector.backup(c.env.Members.Self(), c.from.Backups.Created(), c.backup().Failures)...) {
		c.record(record{Event: &e})
	}
}

func (c *Collector) measureLag(s cluster.Status) {
	r := &c.recorder
	if r.lag == nil {
		r.lag = map[messages.ServerID]int64{}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if f := c.follow.following(c.env.Runtime.Clock.MonoUs(), s.Following); f != nil {
		r.lag[s.ID] = max(r.lag[s.ID], int64(f.Behind))
	} else if s.State == messages.Leading && s.Phase == zab.PhaseBroadcast {
		r.lag[s.ID] = 0
		for _, l := range s.Learners {
			r.lag[l.ID] = max(r.lag[l.ID], missing(l.Acked, c.zxid))
		}
	}
}

// recordSample records the load of the current interval.
func (c *Collector) recordSample(ctx context.Context) {
	values := map[string]float64{}
	c.withLoad(func(l *load, nowUs int64) { l.measure(nowUs, values) })
	values["connections"] = float64(c.env.Runtime.Conns.Len())
	if tree := c.env.Tree(); tree.Nodes > 0 {
		values["sessions"] = float64(tree.Sessions)
	}
	if watches := c.watches(ctx); watches != nil {
		values["watches"] = float64(*watches)
	}
	values["memory_mib"] = float64(memoryBytes() >> 20)
	from, now := c.recorder.totals, c.readTotals()
	if seconds := float64(now.us-from.us) / 1e6; seconds > 0 {
		values["errors_per_second"] = math.Round(float64(now.errors-from.errors)/seconds*100) / 100
		values["cpu_percent"] = math.Round(float64(now.cpuUs-from.cpuUs)/seconds/1e3) / 10
	}
	values["expiries"] = float64(now.expiries - from.expiries)
	c.record(record{Sample: &loadSample{Values: values, Lag: c.recorder.lag}})
	c.recorder.lag, c.recorder.totals = nil, now
}

// totals is a reading of the counters whose increase the charts show.
type totals struct{ us, errors, expiries, cpuUs int64 }

func (c *Collector) readTotals() totals {
	m := c.env.Runtime.Metrics
	t := totals{us: c.env.Runtime.Clock.MonoUs(), expiries: m.SessionsEnded[messages.EndExpired].Load()}
	t.cpuUs, _ = processUsage()
	for i := range m.Errors {
		t.errors += m.Errors[i].Load()
	}
	return t
}

func (c *Collector) withLoad(f func(l *load, nowUs int64)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f(c.load, c.env.Runtime.Clock.MonoUs())
}

// measure adds the rates and percentiles since the newer mark to values.
func (l *load) measure(us int64, values map[string]float64) {
	from := l.marks[1]
	if us <= from.us {
		return
	}
	for i, name := range [3]string{"read", "write", "fsync"} {
		v := l.summaries[i].Since(from.seen[i])
		values[name+"s_per_second"] = math.Round(float64(v.Count)*1e8/float64(us-from.us)) / 100
		if v.Count > 0 {
			values[name+"_p50_ms"] = float64(v.P50) / 1000
			values[name+"_p99_ms"] = float64(v.P99) / 1000
			values[name+"_p999_ms"] = float64(v.P999) / 1000
		}
	}
}

func (c *Collector) serveRecords(_ context.Context, known positions) ([]record, error) {
	var records []record
	c.withLog(func(l *courseLog, nowUs int64) { records = l.after(nowUs, known) })
	return records, nil
}

// copyRecords copies the new records of other members if a copy is due. While a page shows the charts, it queries all members directly,
// which is faster and also works without a leader. A member that fails to respond leaves a gap in the charts until a later copy succeeds.
func (c *Collector) copyRecords(ctx context.Context) {
	r, now := &c.recorder, c.env.Runtime.Clock.MonoUs()
	s, _ := c.env.Ensemble()
	ids := c.env.Members.IDs()
	if !r.watched.Swap(false) {
		var interval time.Duration
		c.withLog(func(l *courseLog, nowUs int64) { interval = l.copyInterval(nowUs) })
		due := r.copiedUs == 0 || now-r.copiedUs >= (interval-sampleInterval/2).Microseconds()
		if !due || s.Phase != zab.PhaseBroadcast || s.Leader == 0 || s.FollowsZooKeeper() {
			return
		}
		ids = []messages.ServerID{s.Leader}
		for _, l := range s.Learners {
			ids = append(ids, l.ID)
		}
	}
	r.copiedUs = now
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var all sync.WaitGroup
	for _, id := range ids {
		if id == c.env.Members.Self() {
			continue
		}
		all.Go(func() { c.copyFrom(ctx, id) })
	}
	all.Wait()
}

func (c *Collector) copyFrom(ctx context.Context, id messages.ServerID) {
	var known positions
	c.withLog(func(l *courseLog, _ int64) { known = l.positions() })
	if records, err := members.Ask[[]record](ctx, c.env.Members, id, callRecords, known); err == nil {
		c.withLog(func(l *courseLog, nowUs int64) { l.merge(nowUs, records) })
	}
}
