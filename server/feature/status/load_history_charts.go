package status

import (
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// Charts is the last hour of all members' measurements on a common time axis, and the events of that hour. It names no nodes or clients.
// All times are milliseconds since 1970 by the queried server's clock.
type Charts struct {
	NowMs   int64         `json:"now_ms"`
	StartMs int64         `json:"start_ms"` // the time of the first value in each series
	StepMs  int64         `json:"step_ms"`
	Steps   int           `json:"steps"`   // the length of each series
	Members []chartMember `json:"members"` // in ascending order of id, including former members that have measurements
	Events  []chartEvent  `json:"events"`  // oldest first
}

type chartMember struct {
	ID messages.ServerID `json:"id"`
	// Series holds the measurements by name. A value is null if it was not measured, and a series without values is absent.
	Series map[string][]*float64 `json:"series"`
}

type chartEvent struct {
	AtMs   int64             `json:"at_ms"`
	Kind   string            `json:"kind"`
	Member messages.ServerID `json:"member"` // 0 if the event concerns the whole ensemble
	Text   string            `json:"text"`
}

// Charts returns the last hour from this server's memory, without waiting for other members.
func (c *Collector) Charts() *Charts {
	c.recorder.watched.Store(true)
	var records []record
	var now int64
	c.withLog(func(l *courseLog, nowUs int64) {
		l.trim(nowUs)
		records, now = slices.Clone(l.records), nowUs
	})
	return chartsOf(records, now, c.env.Runtime.Clock.WallMs())
}

// chartsOf arranges sorted records. nowUs and nowMs are the same moment on the monotonic clock and on the wall clock.
func chartsOf(records []record, nowUs, nowMs int64) *Charts {
	step := loadInterval.Milliseconds()
	wall := func(r record) int64 { return nowMs - (nowUs-r.Us)/1000 }
	start := nowMs
	if len(records) > 0 {
		start = wall(records[0])
	}
	start -= start % step
	c := &Charts{NowMs: nowMs, StartMs: start, StepMs: step, Steps: int((nowMs-start)/step) + 1}
	c.Members, c.Events = []chartMember{}, []chartEvent{}
	series := map[messages.ServerID]map[string][]*float64{}
	set := func(id messages.ServerID, name string, from, to int64, value float64) {
		if series[id] == nil {
			series[id] = map[string][]*float64{}
		}
		if series[id][name] == nil {
			series[id][name] = make([]*float64, c.Steps)
		}
		for i := from; i <= to; i++ {
			series[id][name][i] = &value
		}
	}
	events := slices.DeleteFunc(slices.Clone(records), func(r record) bool { return r.Event == nil })
	lastSample, firstRun, listed := map[uint64]int64{}, map[messages.ServerID]uint64{}, map[string]bool{}
	for _, r := range records {
		if _, known := firstRun[r.Member]; !known {
			firstRun[r.Member] = r.Run
		}
		if e := r.Event; e != nil {
			text := e.Text
			if i := slices.IndexFunc(events, func(other record) bool { return other.Event.Explained && other.Event.Key == e.Key }); i >= 0 {
				text = events[i].Event.Text
			}
			if e.Kind == eventStart && r.Run != firstRun[r.Member] {
				text = strings.Replace(text, " started", " restarted", 1)
			}
			if (e.Key == "" || !listed[e.Key]) && (e.Kind != eventLoss || !plannedLoss(r, events)) {
				c.Events = append(c.Events, chartEvent{AtMs: wall(r), Kind: e.Kind, Member: e.Subject, Text: text})
			}
			listed[e.Key] = true
			continue
		}
		// An interval is slightly longer than a step, so a sample occasionally covers two steps. After a longer pause the gap is real.
		to := (wall(r) - start) / step
		from := to
		if last, known := lastSample[r.Run]; known && wall(r)-last < 2*step {
			from = min(to, (last-start)/step+1)
		}
		lastSample[r.Run] = wall(r)
		for name, value := range r.Sample.Values {
			set(r.Member, name, from, to, value)
		}
		for id, lag := range r.Sample.Lag {
			set(id, "lag_zxids", from, to, float64(lag))
		}
	}
	for _, id := range slices.Sorted(maps.Keys(series)) {
		c.Members = append(c.Members, chartMember{ID: id, Series: series[id]})
	}
	return c
}
