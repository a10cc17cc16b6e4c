//go:build unix

package failover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
)

// Outages that someone else causes: clients write until the time is over, and
// whatever keeps them from it is noticed and timed.

// reportInterval is how often progress is reported.
const reportInterval = 250 * time.Millisecond

// Run lets clients write for cfg.Duration and reports what kept any of
// them from it for longer than the threshold. The caller kills the servers. When
// ctx is cancelled it ends early with what there is. The error comes with the
// report if a session was lost, or a key does not hold its last acknowledged
// write.
func Run(ctx context.Context, cfg load.Config, clients int, threshold time.Duration) (*Report, error) {
	if threshold < 2*outageBeat {
		return nil, fmt.Errorf("invalid outage threshold %v: must be at least %v, twice the interval between writes", threshold, 2*outageBeat)
	}
	if cfg.Duration <= 0 {
		return nil, errors.New("the duration must be greater than 0")
	}
	cfg.Keys.Count = max(clients, 1)
	cfg.Keys.ValueBytes = max(cfg.Keys.ValueBytes, keyspace.ValueHeadBytes)
	if err := scenario.Prepare(ctx, cfg); err != nil {
		return nil, err
	}
	o, err := Start(cfg, clients)
	if err != nil {
		return nil, err
	}
	o.mu.Lock()
	o.tracker = newTracker(clients, threshold, time.Now())
	o.mu.Unlock()
	interrupted := o.watch(ctx, cfg)
	o.mu.Lock()
	report := o.tracker.finish(time.Now())
	o.mu.Unlock()
	report.Servers, report.Interrupted = cfg.Servers, interrupted
	return report, o.Stop()
}

// watch waits for the end and reports progress meanwhile.
func (o *Outage) watch(ctx context.Context, cfg load.Config) (interrupted bool) {
	began := time.Now()
	timer := time.NewTimer(cfg.Duration)
	defer timer.Stop()
	ticker := time.NewTicker(reportInterval)
	defer ticker.Stop()
	last := int64(0)
	for {
		select {
		case <-ctx.Done():
			return true
		case <-timer.C:
			return false
		case now := <-ticker.C:
			o.mu.Lock()
			p := load.Progress{
				Scenario: "failover", Phase: fmt.Sprintf("%d outages", len(o.tracker.breaks)), Elapsed: now.Sub(began), Limit: cfg.Duration,
				Answers: o.tracker.writes, PerSecond: float64(o.tracker.writes-last) / reportInterval.Seconds(),
				Left: cfg.Duration - now.Sub(began),
			}
			last = o.tracker.writes
			fatal := o.fatal
			o.mu.Unlock()
			if cfg.Progress != nil {
				cfg.Progress(p)
			}
			if fatal != nil {
				return true
			}
		}
	}
}
