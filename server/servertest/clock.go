package servertest

import (
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
)

// A stallClock checks every beatInterval that the process runs, and counts at most maxStall for the time between two checks.
const (
	beatInterval = 50 * time.Millisecond
	maxStall     = 250 * time.Millisecond
)

// stallClock is a real clock whose monotonic time stands still while the test's process is stalled. A stall therefore cannot expire the
// timeouts that no key configures, such as the two seconds of a leadership transfer.
type stallClock struct {
	mu      sync.Mutex
	beat    time.Time     // the real time of the last check
	counted time.Duration // the clock's time at beat
	timer   *time.Timer   // nil after stop
}

func newStallClock() *stallClock {
	c := &stallClock{beat: time.Now(), counted: time.Microsecond} // like the real clock, it never returns zero
	c.mu.Lock()
	defer c.mu.Unlock()
	c.timer = time.AfterFunc(beatInterval, c.check)
	return c
}

func (c *stallClock) check() {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	c.counted += min(now.Sub(c.beat), maxStall)
	c.beat = now
	if c.timer != nil {
		c.timer.Reset(beatInterval)
	}
}

func (c *stallClock) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.timer.Stop()
	c.timer = nil
}

// now also reports whether the clock has been stopped.
func (c *stallClock) now() (now time.Duration, stopped bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.counted + min(time.Since(c.beat), maxStall), c.timer == nil
}

// WallMs implements engine.Clock.
func (*stallClock) WallMs() int64 { return time.Now().UnixMilli() }

// MonoUs implements engine.Clock.
func (c *stallClock) MonoUs() int64 {
	now, _ := c.now()
	return now.Microseconds()
}

// After implements engine.Clock.
func (c *stallClock) After(d time.Duration, f func()) engine.Timer {
	start, _ := c.now()
	t := &stallTimer{}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.timer = time.AfterFunc(d, func() {
		now, stopped := c.now()
		if left := d - (now - start); left <= 0 || stopped {
			f()
		} else {
			t.postpone(left)
		}
	})
	return t
}

type stallTimer struct {
	mu      sync.Mutex
	timer   *time.Timer
	stopped bool
}

func (t *stallTimer) postpone(d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.stopped {
		t.timer.Reset(d)
	}
}

// Stop implements engine.Timer.
func (t *stallTimer) Stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopped = true
	t.timer.Stop()
}
