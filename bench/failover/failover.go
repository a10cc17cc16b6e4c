//go:build unix

package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/messages/text"
)

// This file measures outages that the caller causes. Clients write for a fixed duration, and every interruption of their writes is
// detected and timed.

// reportInterval is how often progress is reported.
const reportInterval = 250 * time.Millisecond

// Run lets clients write for cfg.Duration and reports every outage that blocked a client for longer than threshold. The caller is
// responsible for killing servers. If ctx is canceled, Run stops early and reports the results so far. It returns both the report and
// an error if a session was lost, a reply was wrong, no write succeeded or an outage had not ended.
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
	o, err := start(cfg, clients, func(o *Outage) {
		o.tracker, o.unattributed = newTracker(clients, threshold, time.Now()), make([]Losses, len(cfg.Servers))
	})
	if err != nil {
		return nil, err
	}
	interrupted := o.watch(ctx, cfg)
	err = o.Stop() // awaits the writes in flight, which count
	report := o.tracker.finish(cmp.Or(o.tracker.end, time.Now()))
	report.Servers, report.Window, report.Interrupted, report.Impact = cfg.Servers, cfg.Window, interrupted, &o.impact
	report.Disconnected = o.lostClients
	for _, text := range slices.Sorted(maps.Keys(o.causes)) {
		report.Messages = append(report.Messages, load.Message{Text: text, Count: o.causes[text]})
	}
	if report.Writes == 0 && !interrupted {
		err = errors.Join(err, errors.New("nothing was measured: no write was acknowledged"))
	}
	if err == nil && !interrupted && slices.ContainsFunc(report.Breaks, func(b Break) bool { return b.Lasting }) {
		err = errors.New("some clients could not write at the end of the run, so the length of the last outage is unknown")
	}
	report.Outcome = load.NewOutcome(err, interrupted)
	return report, err
}

// watch reports progress until the run ends. It returns true if the run ended early, because ctx was canceled or a client failed.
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
				Scenario: "failover", Phase: text.Plural(len(o.tracker.breaks), "outage"), Elapsed: now.Sub(began), Limit: cfg.Duration,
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
