package client

import (
	"sync/atomic"
	"time"
)

// maxClockSkew is how far the wall clock may move against the monotonic clock before the client checks for a suspension.
const maxClockSkew = 5 * time.Millisecond

// clock measures the time since its creation, including the time for which the machine was suspended. Go's monotonic clock stands still
// during a suspension on Linux and macOS, while the servers continue to count. The wall clock reveals the gap, but it also jumps when it is
// set. A jump is therefore only the signal to consult the boot clock, which is too slow to read for every request.
type clock struct {
	read func() (monotonic, wall time.Duration) // both count from the clock's creation
	boot func() (time.Duration, bool)           // see bootTime

	bootAtStart time.Duration
	skew        atomicDuration // wall minus monotonic time when the boot clock was last consulted
	suspended   atomicDuration
}

func newClock() *clock {
	start := time.Now().Add(-time.Nanosecond) // no reading is 0, which can therefore mean "not yet"
	boot, _ := bootTime()
	return &clock{boot: bootTime, bootAtStart: boot, read: func() (monotonic, wall time.Duration) {
		now := time.Now()
		return now.Sub(start), time.Duration(now.UnixNano() - start.UnixNano())
	}}
}

func (c *clock) now() time.Duration {
	monotonic, wall := c.read()
	if skew := wall - monotonic; (skew - c.skew.load()).Abs() > maxClockSkew {
		if boot, ok := c.boot(); ok {
			monotonic, _ = c.read() // a delay between the two readings must not count as a suspension
			c.suspended.raise(boot - c.bootAtStart - monotonic)
		}
		c.skew.store(skew)
	}
	return monotonic + c.suspended.load()
}

type atomicDuration struct{ ns atomic.Int64 }

func (a *atomicDuration) load() time.Duration   { return time.Duration(a.ns.Load()) }
func (a *atomicDuration) store(d time.Duration) { a.ns.Store(int64(d)) }

// raise stores d unless the current value is greater.
func (a *atomicDuration) raise(d time.Duration) {
	for {
		if old := a.ns.Load(); int64(d) <= old || a.ns.CompareAndSwap(old, int64(d)) {
			return
		}
	}
}
