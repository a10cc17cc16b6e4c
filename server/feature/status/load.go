package status

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/engine/metric"
)

// load measures the recent load, starting from the older of its two marks. A mark is a snapshot of the metrics at the start of a
// period.
type load struct {
	summaries [3]*metric.Summary // reads, writes and fsyncs, in microseconds
	marks     [2]mark            // older one first
}

type mark struct {
	us   int64 // monotonic
	seen [3]metric.Mark
}

// newLoad starts measuring.
func newLoad(m *engine.Metrics, now int64) *load {
	l := &load{summaries: [3]*metric.Summary{&m.ReadLatency, &m.UpdateLatency, &m.FsyncTime}}
	l.mark(now)
	l.mark(now)
	return l
}

// mark starts a new period. It is called every few seconds.
func (l *load) mark(us int64) {
	m := mark{us: us}
	for i, s := range l.summaries {
		m.seen[i] = s.Mark()
	}
	l.marks = [2]mark{l.marks[1], m}
}

// last returns the load since the older mark.
func (l *load) last(us int64) Load { return l.since(l.marks[0], us) }

func (l *load) since(from mark, us int64) Load {
	seconds := float64(us-from.us) / 1e6
	if seconds <= 0 {
		return Load{}
	}
	rate := func(i int) Rate {
		v := l.summaries[i].Since(from.seen[i])
		if v.Count == 0 {
			return Rate{}
		}
		average, p99 := v.Avg/1000, float64(v.P99)/1000
		return Rate{PerSecond: float64(v.Count) / seconds, AverageMillis: &average, P99Millis: &p99}
	}
	return Load{OverSeconds: seconds, Reads: rate(0), Writes: rate(1), Fsyncs: rate(2)}
}
