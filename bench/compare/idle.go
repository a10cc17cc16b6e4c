//go:build unix

package compare

import (
	"context"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
)

// idle measures the memory of idle sessions. A few sessions come and go first,
// so that what the first session of all costs is not divided among them.
func (c *comparer) idle(ctx context.Context, s subject.Subject, cfg load.Config, round int) error {
	first := cfg
	first.Sessions, first.Warmup, first.Duration = 64, 0, 2*time.Second
	if err := c.quietRun(ctx, first, scenario.Churn()); err != nil {
		return fmt.Errorf("open the first sessions: %w", err)
	}
	cfg.Warmup = 0
	r, err := c.holdIdle(ctx, cfg)
	if err == nil {
		c.add(measureIdleMemory, s.Name, round, float64(r.Server.RSSAfter-r.Server.RSSBefore)/1024/float64(c.cfg.IdleSessions), nil)
	}
	return err
}

// idleCPU measures the CPU usage of idle sessions. The servers must be warm, because pings are too rare to warm them up.
func (c *comparer) idleCPU(ctx context.Context, cfg load.Config, subject string, round int) error {
	if c.cfg.IdleSessions == 0 {
		return nil
	}
	cfg.Warmup = c.loadWarmup(cfg)
	r, err := c.holdIdle(ctx, cfg)
	if err == nil {
		c.add(measureIdleCPU, subject, round, 100*r.Server.Cores, r)
	}
	return err
}

func (c *comparer) holdIdle(ctx context.Context, cfg load.Config) (*load.Result, error) {
	cfg.Sessions, cfg.Duration = c.cfg.IdleSessions, c.cfg.IdleHold
	r, err := c.run(ctx, cfg, scenario.Idle())
	if err == nil && r.Server == nil {
		err = fmt.Errorf("cannot read the server's CPU and memory usage: %v", r.Messages)
	}
	return r, err
}
