//go:build unix

package replay

import (
	"fmt"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// connectionCounts counts the open connections to each server, so that a refused connection can be numbered.
type connectionCounts struct {
	handshakes sync.RWMutex // read-locked by each handshake in flight
	mu         sync.Mutex
	open, peak map[string]int
}

// connect calls dial and counts its connection. If the server refuses it, connect waits for the other handshakes in flight, because
// their replies can arrive later than the refusal, and returns an error with the connection's number.
func (c *connectionCounts) connect(server string, dial func() error) error {
	c.handshakes.RLock()
	err := dial()
	if err == nil {
		c.add(server, 1)
	}
	c.handshakes.RUnlock()
	if err == nil {
		return nil
	}
	if wire.ClosedByConnLimit(err) {
		c.handshakes.Lock()
		defer c.handshakes.Unlock()
		if accepted := c.add(server, 0); accepted > 0 {
			return wire.ExplainConnLimit(err, server, accepted, 0)
		}
	}
	return fmt.Errorf("open a session for the replay: %w; all sessions come from one address, so if the server limits them, %s",
		err, wire.ConnLimitRemedy)
}

// add changes a server's count and returns its highest value so far.
func (c *connectionCounts) add(server string, n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		c.open, c.peak = map[string]int{}, map[string]int{}
	}
	c.open[server] += n
	c.peak[server] = max(c.peak[server], c.open[server])
	return c.peak[server]
}

// addConditions records whether other work disturbed the replay. others is the result of a machine.Meter, which is used if the
// usage of the servers is unknown.
func addConditions(r *load.Result, before, after machine.Snapshot, others time.Duration) {
	c := machine.Conditions{Elapsed: after.At.Sub(before.At)}
	if !before.MachineOK || !after.MachineOK || c.Elapsed <= 0 {
		return
	}
	c.Steal = (after.Machine.Steal - before.Machine.Steal).Seconds() / c.Elapsed.Seconds()
	if r.ForeignCores < 0 {
		r.ForeignCores = others.Seconds()/c.Elapsed.Seconds() + c.Steal
	}
	c.Foreign = r.ForeignCores
	r.Disturbed, r.Warnings = c.Judge()
}
