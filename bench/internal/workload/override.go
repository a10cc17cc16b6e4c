//go:build unix

package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
)

// clone returns a copy whose phases and activities can be changed.
func (w *Workload) clone() *Workload {
	c := *w
	c.phases = nil
	for _, original := range w.phases {
		ph := *original
		ph.activities = nil
		for _, a := range original.activities {
			ph.activities = append(ph.activities, new(*a))
		}
		c.phases = append(c.phases, &ph)
	}
	return &c
}

// With returns the workload with another rate and duration. A value of 0 changes nothing.
//
// The measured phase with the highest average rate gets the rate, and other rates keep their proportion to it. Each measured phase that
// has a duration gets the duration. If no measured phase has a rate, or none has a duration, they all get it.
func (w *Workload) With(rate float64, duration time.Duration) (*Workload, error) {
	if rate != 0 && !(rate >= minRate && rate <= load.RateMax) {
		return nil, fmt.Errorf("invalid --rate %v: must be %v to %.0f", rate, minRate, load.RateMax)
	}
	if duration != 0 && (duration < time.Millisecond || duration > maxDuration) {
		return nil, fmt.Errorf("invalid --duration %v: must be 1ms to %.0fh", duration, maxDuration.Hours())
	}
	c, topRate := w.clone(), w.topRate()
	timed := slices.ContainsFunc(w.phases, func(ph *phaseSpec) bool { return ph.measured && ph.duration > 0 })
	for _, ph := range c.phases {
		switch {
		case rate > 0 && topRate > 0 && ph.followsRate():
			for _, a := range ph.activities {
				a.rateFrom, a.rateTo = a.rateFrom/topRate*rate, a.rateTo/topRate*rate
			}
		case rate > 0 && ph.measured:
			if err := ph.setRate(rate); err != nil {
				return nil, fmt.Errorf("--rate does not apply to phase %s of %s: %w", ph.name, w.Name, err)
			}
		}
		if duration > 0 && ph.measured && (ph.duration > 0 || !timed) {
			if err := ph.setDuration(duration); err != nil {
				return nil, fmt.Errorf("--duration does not apply to phase %s of %s: %w", ph.name, w.Name, err)
			}
		}
	}
	if rate > 0 {
		c.noteOverride(fmt.Sprintf("--rate %v", rate))
	}
	if duration > 0 {
		c.noteOverride(fmt.Sprintf("--duration %v", duration))
	}
	return c, nil
}

// topRate returns the highest average rate of a measured phase.
func (w *Workload) topRate() (top float64) {
	for _, ph := range w.phases {
		if ph.measured {
			top = max(top, ph.rate())
		}
	}
	return top
}

// followsRate reports whether the phase is a measurement or a warm-up, as opposed to a fixed amount of preparation.
func (ph *phaseSpec) followsRate() bool { return ph.measured || ph.duration > 0 }

// mainActivities omits activities that run only once, such as setting watches, unless the phase has no others.
func (ph *phaseSpec) mainActivities() []*activitySpec {
	repeated := slices.DeleteFunc(slices.Clone(ph.activities), func(a *activitySpec) bool { return a.repeat == 1 && a.rate() == 0 })
	if len(repeated) == 0 {
		return ph.activities
	}
	return repeated
}

// setRate turns closed loops into open loops, in which all clients have the same rate.
func (ph *phaseSpec) setRate(rate float64) error {
	activities := slices.DeleteFunc(slices.Clone(ph.mainActivities()), func(a *activitySpec) bool { return a.lockstep })
	if len(activities) == 0 {
		return errors.New("it runs in lockstep, which sends one operation at a time")
	}
	clients := 0
	for _, a := range activities {
		clients += a.group.count
	}
	for _, a := range activities {
		a.rateFrom = rate * float64(a.group.count) / float64(clients)
		a.rateTo = a.rateFrom
		if !a.fixedWindow {
			a.window = openLoopWindow
		}
	}
	return nil
}

// setDuration makes the phase last for d. It removes the limits on repetitions if they could end the phase earlier.
func (ph *phaseSpec) setDuration(d time.Duration) error {
	if !slices.ContainsFunc(ph.activities, func(a *activitySpec) bool { return a.repeat == 0 }) {
		for _, a := range ph.mainActivities() {
			if k := a.ops[0].kind; a.repeat == 1 && len(a.ops) == 1 && (k == opClose || k == opExpire) {
				return errors.New("it ends each session once; --scale changes the number of sessions")
			}
			a.repeat = 0
		}
	}
	for _, a := range ph.activities {
		if ph.duration > 0 {
			a.rampUp = time.Duration(float64(a.rampUp) / float64(ph.duration) * float64(d))
		} else if a.rampUp > d {
			return fmt.Errorf("its ramp-up alone takes %v", a.rampUp)
		}
	}
	ph.duration = d
	return nil
}

// Search derives the steps of a rate search from the last measured phase of a workload that has a rate.
type Search struct {
	// Rate and Duration are those of the phase. Duration is 0 if the phase has none.
	Rate     float64
	Duration time.Duration

	w     *Workload
	phase int
}

// Search returns an error if the workload has no measured phase with a rate, or is too large for this process.
func (w *Workload) Search() (*Search, error) {
	for i, ph := range slices.Backward(w.phases) {
		if ph.measured && ph.rate() > 0 {
			return &Search{Rate: ph.rate(), Duration: ph.duration, w: w, phase: i}, w.fits(memoryLimit())
		}
	}
	return nil, fmt.Errorf("workload %s has no measured phase with a rate to vary; add `rate:` to an activity", w.Name)
}

// Step runs the earlier phases unmeasured, and then the phase at a constant cfg.Rate for cfg.Warmup and cfg.Duration. Its activities
// keep their shares of the rate. Later phases and thresholds are omitted.
func (s *Search) Step(ctx context.Context, cfg load.Config) (*Report, error) {
	step := s.w.clone()
	measured, warmup := step.phases[s.phase], &phaseSpec{name: "warming up", duration: cfg.Warmup}
	step.phases, step.thresholds, measured.duration = step.phases[:s.phase], nil, cfg.Duration
	for _, earlier := range step.phases {
		earlier.measured = false
	}
	for _, a := range measured.activities {
		if rate := a.rate() / s.Rate * cfg.Rate; rate > 0 {
			a.rateFrom, a.rateTo, a.repeat, a.rampUp = rate, rate, 0, 0
			warmup.activities = append(warmup.activities, a)
		}
	}
	if cfg.Warmup > 0 {
		step.phases = append(step.phases, warmup)
	}
	step.phases = append(step.phases, measured)
	report, err := Run(ctx, cfg, step)
	for _, r := range report.Results {
		r.Definition = s.w.definition() // the same for every rate
	}
	return report, err
}
