//go:build unix

package load

import (
	"testing"
	"time"
)

// The loop must wake up when the next request is due, even if there is no socket activity. The exception is when all windows are full,
// because then only a reply can free a slot.
func TestLoopWaitsNoLongerThanUntilTheNextRequestIsDue(t *testing.T) {
	t.Parallel()
	const limit = time.Hour
	for _, c := range []struct {
		name  string
		due   time.Duration // relative to now
		stuck bool
		quota int64
		want  func(time.Duration) bool
	}{
		{"due already", -time.Minute, false, 10, func(d time.Duration) bool { return d == 0 }},
		{"due soon", time.Minute, false, 10, func(d time.Duration) bool { return d > 0 && d <= time.Minute }},
		{"without room", -time.Minute, true, 10, func(d time.Duration) bool { return d == limit }},
		{"the last one is sent", -time.Minute, false, 0, func(d time.Duration) bool { return d == limit }},
	} {
		l := &loop{base: time.Now().Add(-time.Hour), quota: c.quota}
		l.clock()
		p := &pace{interval: time.Millisecond, window: 1, due: l.now + c.due, stuck: c.stuck}
		if got := p.untilDue(l, limit); !c.want(got) {
			t.Errorf("%s: waits %v", c.name, got)
		}
	}
}
