//go:build full

package servertest

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestClockDoesNotCountAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout, stall = 2 * time.Second, 10 * time.Second
		c := newStallClock()
		defer c.stop()
		start, fired := time.Now(), make(chan int64)
		before := c.MonoUs()
		c.After(timeout, func() { fired <- c.MonoUs() })
		canceled := c.After(timeout/2, func() { t.Error("a stopped timer has fired") })

		c.timer.Reset(stall) // the first check is late, as in a stalled process
		<-time.After(timeout)
		canceled.Stop()
		counted := time.Duration(<-fired-before) * time.Microsecond
		if elapsed, want := time.Since(start), stall-maxStall+timeout; counted < timeout || elapsed < want {
			t.Errorf("the timer fired after %v on the clock and %v in real time, want at least %v and %v", counted, elapsed, timeout, want)
		}
	})
}
