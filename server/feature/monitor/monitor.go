package monitor

import (
	"context"
	"fmt"
	"math/bits"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/server/feature"
)

const (
	sampleInterval = 250 * time.Millisecond
	minPause       = 50 * time.Millisecond // shorter delays are normal on a busy machine
	// The status reports the pauses within window if one of them is a longPause, or if they add up to manyPauses.
	window, longPause, manyPauses = time.Minute, time.Second, 3 * time.Second
	// A process is starved if at least minLateChecks of the last 32 checks were late by minLateness. Each late check then stands for a whole
	// interval of pauses that are too short to be measured.
	minLateChecks, minLateness = 14, 20 * time.Millisecond
)

type pause struct {
	endUs     int64
	length    time.Duration
	weight    time.Duration // the paused time that it stands for
	throttled bool
}

// monitor is the state of the periodic check.
type monitor struct {
	rt         *engine.Runtime
	throttling *throttling
	lateChecks uint32                 // one bit for each
	recent     []pause                // within window
	summary    atomic.Pointer[string] // nil unless the status reports pauses
}

// StartPauses starts the feature.
func StartPauses(env *feature.Env) feature.Parts {
	rt := env.Runtime
	m := &monitor{rt: rt, throttling: newThrottling(os.DirFS("/"))}
	var late atomic.Int64
	task := feature.StartTask(rt, feature.TaskOptions{
		Name: "pause-monitor", Interval: sampleInterval, Late: func(d time.Duration) { late.Store(int64(d)) },
		Run: func(context.Context) {
			m.check(time.Duration(late.Load()))
			if d := leaderless(env); d > 0 && time.Duration(late.Load()) < minPause { // a pause also delays the heartbeats
				rt.Metrics.Notify(engine.ClientEvent{Kind: engine.ServerLeaderless, ForMs: d.Milliseconds()})
			}
			if age := rt.DiskStall().Age; age >= longPause {
				rt.Metrics.Notify(engine.ClientEvent{Kind: engine.ServerStalled, ForMs: age.Milliseconds()})
			}
		},
	})
	return feature.Parts{Stop: task.Stop, Findings: m.findings}
}

// leaderless returns a time for which the server has had no working leader up to now, or 0 if it has one. Connections stop answering
// long before the server gives up on a silent leader, so a missing heartbeat counts too. Heartbeats are at most half a tick apart.
func leaderless(env *feature.Env) time.Duration {
	lease := &env.Runtime.Lease
	now := env.Runtime.Clock.MonoUs()
	overdue := max(env.Config.Session.Tick*2/3, 2*sampleInterval)
	s, member := env.Ensemble()
	switch {
	case env.View() == nil, member && s.Phase != zab.PhaseBroadcast:
		return sampleInterval
	case lease.Confirmed() != 0 && now-lease.Confirmed() >= overdue.Microseconds():
		return overdue
	case lease.Lapsed(now):
		return sampleInterval
	}
	return 0
}

// check handles a timer that has fired with some delay.
func (m *monitor) check(late time.Duration) {
	metrics, now := m.rt.Metrics, m.rt.Clock.MonoUs()
	throttled := min(m.throttling.since(), sampleInterval+late)
	p := pause{endUs: now, length: max(late, throttled), throttled: throttled >= max(late/2, minPause)}
	metrics.PauseTime.Observe(p.length.Microseconds(), 1)
	m.recent = slices.DeleteFunc(m.recent, func(old pause) bool { return now-old.endUs > window.Microseconds() })
	m.lateChecks <<= 1
	if late >= minLateness {
		m.lateChecks |= 1
	}
	p.weight = p.length
	if late >= minLateness && bits.OnesCount32(m.lateChecks) >= minLateChecks {
		p.weight = max(p.length, sampleInterval)
	}
	if p.weight >= minPause {
		m.recent = append(m.recent, p)
		metrics.PausedUs.Add(p.weight.Microseconds())
	}
	if late >= minPause {
		metrics.Notify(engine.ClientEvent{Kind: engine.ServerPaused, ForMs: late.Milliseconds()})
	}
	summary, longest := summarize(m.recent)
	if summary == "" {
		m.summary.Store(nil)
		metrics.LongestPauseMs.Store(0)
		return
	}
	metrics.LongestPauseMs.Store((longest + sampleInterval).Milliseconds())
	if m.summary.Swap(&summary) == nil || late >= longPause {
		log := m.rt.Log.With().Str("component", "server").Logger()
		engine.Limited(m.rt).On(&log, zerolog.WarnLevel, "paused").Int64("last_pause_ms", p.length.Milliseconds()).Msg(summary)
	}
}

// summarize describes pauses, or returns "" if they are not worth reporting.
func summarize(pauses []pause) (text string, longest time.Duration) {
	var total, throttled time.Duration
	for _, p := range pauses {
		total, longest = total+p.weight, max(longest, p.length)
		if p.throttled {
			throttled += p.weight
		}
	}
	if longest < longPause && total < manyPauses {
		return "", 0
	}
	cause := "check its machine for a lack of CPU, swapping, or a suspended process or virtual machine"
	if throttled >= total/2 {
		cause = "its cgroup has exceeded its CPU quota, so raise or remove that limit"
	}
	const step = 10 * time.Millisecond
	return fmt.Sprintf("the process was paused for about %v within the last minute, the longest time for %v: %s", total.Round(step),
		longest.Round(step), cause), longest
}

func (m *monitor) findings() []feature.Finding {
	if summary := m.summary.Load(); summary != nil {
		return []feature.Finding{{Code: "paused", Text: *summary}}
	}
	return nil
}
