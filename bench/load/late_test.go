//go:build unix

package load

import (
	"sync/atomic"
	"testing"
	"time"
)

// A busy machine can stall a loop for the whole duration: before it has seen the start, or before it has sent its first request.
func TestStalledLoopKeepsItsSchedule(t *testing.T) {
	t.Parallel()
	for _, firstSeen := range []phase{phaseMeasure, phaseFinish} {
		cfg, window := DefaultConfig(), NewWindow(1, func(*Session) {})
		cfg.Duration, cfg.Rate = time.Hour, 1
		l, err := newLoop(&cfg, 0, window, new(atomic.Int32), time.Now().Add(-time.Second))
		if err != nil {
			t.Fatal(err)
		}
		if l.pace, err = paceLoad(&cfg, "read", window, 1); err != nil {
			t.Fatal(err)
		}
		l.live, l.cpu = 1, func() time.Duration { return 0 }
		l.clock()
		l.follow(firstSeen)
		l.base = l.base.Add(-cfg.Duration)
		l.sendDue() // no session has room, so all requests stay due
		l.follow(phaseFinish)
		if l.unsent < 3600 {
			t.Errorf("starting in phase %d: %d requests were due, want one for each second", firstSeen, l.unsent)
		}
		l.poll.Close()
	}
}
