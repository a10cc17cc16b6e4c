//go:build unix

package workload

import (
	"context"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

// This file has the parts of a run that depend on a schedule: the start time and missed rates.

// awaitStart keeps the sessions idle until the Config's start time.
func (r *runner) awaitStart(ctx context.Context) error {
	if time.Until(r.cfg.StartAt) > 0 {
		r.startStage("waiting to start", time.Until(r.cfg.StartAt))
	}
	for time.Until(r.cfg.StartAt) > 0 {
		if err := r.poll(ctx, time.Until(r.cfg.StartAt)); err != nil {
			return err
		}
	}
	return nil
}

// markBacklog records how many operations are due but not complete. Only the first call counts.
func (a *activity) markBacklog(now time.Duration) {
	if !a.paced() || a.marked {
		return
	}
	a.marked, a.backlog = true, a.overdue(now)+int64(a.inFlight)
}

// overdue returns the number of operations of an open loop that are due but unsent.
func (a *activity) overdue(now time.Duration) int64 {
	elapsed := now - a.began
	if a.duration > 0 {
		elapsed = min(elapsed, a.duration)
	}
	return max(0, int64(a.dueBy(elapsed.Seconds()))-a.issued)
}

// describeSchedule adds to the result whether the phase reached its rate.
func (r *runner) describeSchedule(result *load.Result, activities []*activity) {
	if result.Rate == 0 {
		return
	}
	s := load.Schedule{SendDelay: figure.Summarise("send", r.delays)}
	result.Evidence.Paced = true
	for _, a := range activities {
		result.Evidence.Paced = result.Evidence.Paced && a.rate() > 0
		s.Backlog += a.backlog
		s.Dropped = s.Dropped || a.expired && !r.control.Tolerates(a.unsent, a.rate())
		if slots := a.window * len(a.clients); a.wasFull && a.window < openLoopWindow && (s.Slots == 0 || slots < s.Slots) {
			s.Slots = slots
		}
	}
	r.control.AddOpenLoop(result, s)
}
