//go:build unix

package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

// This file has the parts of a run that depend on a schedule: the start time, missed rates and the steps of a rate search.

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
	elapsed := now - a.began
	if a.duration > 0 {
		elapsed = min(elapsed, a.duration)
	}
	a.marked, a.backlog = true, max(0, int64(a.dueBy(elapsed.Seconds()))-a.issued)+int64(a.inFlight)
}

// describeSchedule adds to the result whether the phase reached its rate.
func (r *runner) describeSchedule(result *load.Result, activities []*activity) {
	if result.Rate == 0 {
		return
	}
	s := load.Schedule{SendDelay: figure.Summarise("send", r.delays)}
	for _, a := range activities {
		s.Backlog += a.backlog
		if slots := a.window * len(a.clients); a.wasFull && a.window < openLoopWindow && (s.Slots == 0 || slots < s.Slots) {
			s.Slots = slots
		}
	}
	r.control.AddOpenLoop(result, s)
}

// rate returns the sum of the activities' average rates.
func (ph *phaseSpec) rate() (sum float64) {
	for _, a := range ph.activities {
		sum += (a.rateFrom + a.rateTo) / 2
	}
	return sum
}

// Search derives the steps of a rate search from the last measured phase of a workload that has a rate.
type Search struct {
	// Rate and Duration are those of the phase. Duration is 0 if the phase has none.
	Rate     float64
	Duration time.Duration

	w     *Workload
	phase int
}

// Search returns an error if the workload has no measured phase with a rate.
func (w *Workload) Search() (*Search, error) {
	for i, ph := range slices.Backward(w.phases) {
		if ph.measured && ph.rate() > 0 {
			return &Search{Rate: ph.rate(), Duration: ph.duration, w: w, phase: i}, nil
		}
	}
	return nil, fmt.Errorf("workload %s has no measured phase with a rate to vary; add `rate:` to an activity", w.Name)
}

// Step runs the earlier phases unmeasured, and then the phase at a constant cfg.Rate for cfg.Warmup and cfg.Duration. Its activities
// keep their shares of the rate. Later phases and thresholds are omitted.
func (s *Search) Step(ctx context.Context, cfg load.Config) (*Report, error) {
	step := *s.w
	step.phases, step.thresholds = nil, nil
	for _, ph := range s.w.phases[:s.phase] {
		earlier := *ph
		earlier.measured = false
		step.phases = append(step.phases, &earlier)
	}
	measured := *s.w.phases[s.phase]
	measured.duration, measured.activities = cfg.Duration, nil
	warmup := phaseSpec{name: "warming up", duration: cfg.Warmup}
	for _, original := range s.w.phases[s.phase].activities {
		a := *original
		if share := (a.rateFrom + a.rateTo) / 2 / s.Rate; share > 0 {
			a.rateFrom, a.rateTo, a.repeat, a.rampUp = share*cfg.Rate, share*cfg.Rate, 0, 0
			warmup.activities = append(warmup.activities, &a)
		}
		measured.activities = append(measured.activities, &a)
	}
	if cfg.Warmup > 0 {
		step.phases = append(step.phases, &warmup)
	}
	step.phases = append(step.phases, &measured)
	return Run(ctx, cfg, &step)
}
