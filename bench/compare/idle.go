//go:build unix

package compare

import (
	"context"
	"fmt"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
)

// idleCPU measures the CPU usage of idle sessions. The servers must be warm, because pings are too rare to warm them up.
func (c *comparer) idleCPU(ctx context.Context, cfg load.Config, subject string, round int) error {
	if c.cfg.IdleSessions == 0 || !c.selected[measureIdleCPU] {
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
