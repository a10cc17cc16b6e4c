//go:build unix

package compare

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
)

// idleCPU measures the CPU usage of idle sessions. The servers must be warm, because pings are too rare to warm them up.
func (c *comparer) idleCPU(ctx context.Context, cfg load.Config, subject string, round int) error {
	if c.cfg.IdleSessions == 0 || !c.selected[measureIdleCPU] || !c.canReadUsage() {
		return nil
	}
	cfg.Sessions, cfg.Warmup, cfg.Duration = c.cfg.IdleSessions, c.loadWarmup(cfg), c.cfg.IdleHold
	r, err := c.run(ctx, cfg, scenario.Idle())
	if err != nil {
		return err
	}
	if r.Server == nil {
		return fmt.Errorf("cannot read the server's CPU usage: %v", r.Messages)
	}
	c.add(measureIdleCPU, subject, round, 100*r.Server.Cores, r)
	return nil
}

// canReadUsage reports whether this system reveals the CPU and memory usage of a process. If not, it adds one note to the report.
func (c *comparer) canReadUsage() bool {
	const note = "the CPU and memory usage of the servers is omitted, because this system has no /proc"
	_, err := machine.Read(os.Getpid())
	if err != nil && !slices.Contains(c.out.Notes, note) {
		c.note(note)
	}
	return err == nil
}
