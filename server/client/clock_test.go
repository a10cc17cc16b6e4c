package client

import (
	"testing"
	"time"
)

// SkipTime advances the client's clock without firing its timers, as a stopped process or a suspended machine experiences it.
func (c *Client) SkipTime(d time.Duration) { c.clock.suspended.raise(c.clock.suspended.load() + d) }

// SetLastXid sets the number of the previous request.
func (c *Client) SetLastXid(xid int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.xid = xid
}

func TestClockCountsSuspensionsButNotChangesOfTheWallClock(t *testing.T) {
	var monotonic, wall, boot, want time.Duration
	c := &clock{
		read: func() (time.Duration, time.Duration) { return monotonic, wall },
		boot: func() (time.Duration, bool) { return boot, true },
	}
	for _, step := range []struct {
		name                  string
		monotonic, wall, boot time.Duration
	}{
		{"running", time.Second, time.Second, time.Second},
		{"wall clock set forward", 0, time.Hour, 0},
		{"suspended", 0, time.Minute, time.Minute},
		{"wall clock set back", 0, -2 * time.Hour, 0},
		{"suspended again", time.Second, time.Minute, time.Minute},
	} {
		monotonic, wall, boot, want = monotonic+step.monotonic, wall+step.wall, boot+step.boot, want+step.boot
		if got := c.now(); got != want {
			t.Errorf("%s: the clock shows %v, want %v", step.name, got, want)
		}
	}
}
