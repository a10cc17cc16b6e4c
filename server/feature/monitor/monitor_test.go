package monitor

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
)

func TestMonitor(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		checks          int
		late, throttled time.Duration
		file, stat      string
		want            string
	}{
		"normal delays":     {checks: 200, late: 15 * ms},
		"many short pauses": {checks: 40, late: 30 * ms, want: "the longest time for 30ms: check"},
		"one short pause":   {checks: 1, late: 900 * ms},
		"one long pause":    {checks: 1, late: 5 * time.Second, want: "about 5s within the last minute, the longest time for 5s"},
		"starvation":        {checks: 13, late: 300 * ms, want: "about 3.9s within the last minute"},
		"a quota": {checks: 40, throttled: 100 * ms, want: "exceeded its CPU quota",
			file: "sys/fs/cgroup/pod/cpu.stat", stat: "usage_usec 9\nnr_periods 5\nthrottled_usec %d\n"},
		"a quota in cgroup v1": {checks: 40, throttled: 100 * ms, want: "exceeded its CPU quota",
			file: "sys/fs/cgroup/cpu/cpu.stat", stat: "nr_periods 5\nthrottled_time %d000\n"},
	} {
		t.Run(name, func(t *testing.T) {
			var log strings.Builder
			clock := actortest.NewClock()
			rt := engine.NewRuntime(engine.World{Clock: clock, Log: zerolog.New(&log)})
			root := fstest.MapFS{
				"proc/self/cgroup":    {Data: []byte("0::/pod/container\n")},
				"proc/self/mountinfo": {Data: []byte("1 0 0:1 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n")},
			}
			throttle := func(total time.Duration) {
				root[c.file] = &fstest.MapFile{Data: fmt.Appendf(nil, c.stat, (time.Hour + total).Microseconds())}
			}
			throttle(0)
			m := &monitor{rt: rt, throttling: newThrottling(root)}
			for i := range c.checks {
				clock.Advance(sampleInterval+c.late, func() {})
				throttle(time.Duration(i+1) * c.throttled)
				m.check(c.late)
			}
			if sum, _ := rt.Metrics.PauseTime.Totals(); sum != int64(c.checks)*max(c.late, c.throttled).Microseconds() {
				t.Errorf("the metric has %d µs", sum)
			}
			found := m.findings()
			if reported := c.want != ""; reported != (len(found) == 1) || reported != strings.Contains(log.String(), "was paused") {
				t.Fatalf("findings %v, log %q, want %q", found, log.String(), c.want)
			}
			if c.want != "" && !strings.Contains(found[0].Text, c.want) {
				t.Errorf("got %q, want %q", found[0].Text, c.want)
			}
			clock.Advance(window+time.Second, func() {})
			m.check(0)
			if len(m.findings()) > 0 || rt.Metrics.LongestPauseMs.Load() != 0 {
				t.Errorf("after a minute: %v", m.findings())
			}
		})
	}
}
