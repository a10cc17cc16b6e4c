//go:build unix

package replay

import (
	"sync"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/bystander"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/usage"
)

// connectionCounts counts the open connections to each server, so that a refused connection can be numbered.
type connectionCounts struct {
	mu   sync.Mutex
	open map[string]int
}

// add changes a server's count and returns the new value.
func (c *connectionCounts) add(server string, n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		c.open = map[string]int{}
	}
	c.open[server] += n
	return c.open[server]
}

// addConditions records whether other work disturbed the replay. others is the result of a bystander.Meter, which is used if the
// usage of the servers is unknown.
func addConditions(r *load.Result, before, after usage.Snapshot, others time.Duration) {
	c := bystander.Conditions{Elapsed: after.At.Sub(before.At)}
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
