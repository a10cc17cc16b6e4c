//go:build unix

package findrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

// defaultFirst is the rate of the first step unless Options.First is set.
const defaultFirst = 1000

// Options describes a search.
type Options struct {
	Goal Goal
	// First is the rate of the first step; 0 selects a default.
	First float64
	// Duration is the measured time of a step. It determines the lowest rate that yields enough samples.
	Duration time.Duration
	// Measure runs one open loop, and returns when all its requests are answered or lost.
	Measure func(ctx context.Context, rate float64) (*load.Result, error)
	// Conclude adds the diagnosis to the result of a step.
	Conclude func(r *load.Result, missed bool)
	// Show is called after each step.
	Show func(Step)
}

// Report is the result of a search.
type Report struct {
	Goal        string  `json:"goal"`
	GoalPercent float64 `json:"goal_percent"`
	GoalUS      float64 `json:"goal_us"`
	// Rate is the highest rate that met the goal, and RejectedRate the lowest that missed it twice. Each is 0 if there is none.
	Rate         float64 `json:"rate"`
	RejectedRate float64 `json:"rejected_rate"`
	// LimitedBy is the reason why RejectedRate missed the goal, with the values of [load.OpenLoop.LimitedBy].
	LimitedBy string `json:"limited_by,omitempty"`
	// Bottlenecks holds the servers' diagnoses of the last step at RejectedRate.
	Bottlenecks []load.Bottleneck `json:"bottlenecks,omitempty"`
	// Interrupted reports that a signal or an error ended the search, so a higher rate may meet the goal.
	Interrupted bool   `json:"interrupted,omitempty"`
	Steps       []Step `json:"steps"`
	load.Outcome

	goal Goal
}

// Run searches until the result is confirmed or ctx is cancelled. The report is valid even if there is an error. It is an error if no
// rate met the goal.
func Run(ctx context.Context, o Options) (*Report, error) {
	r := &Report{Goal: o.Goal.String(), GoalPercent: o.Goal.Percent, GoalUS: o.Goal.microseconds(), goal: o.Goal}
	s := search{first: o.First, lowest: min(o.Goal.minRate(o.Duration), load.RateMax), highest: load.RateMax}
	if s.first == 0 {
		s.first = defaultFirst
	}
	var err error
	for rate, ok := s.next(nil); ok && !r.Interrupted; rate, ok = s.next(r.Steps) {
		err = r.step(ctx, o, rate)
	}
	r.Rate, r.RejectedRate = bounds(r.Steps)
	for _, step := range r.Steps {
		if step.Rate == r.RejectedRate {
			r.Bottlenecks = step.Result.Bottlenecks
		}
		// If the two steps disagree, the server is not blamed.
		if step.Rate == r.RejectedRate && !step.Met && (r.LimitedBy == "" || r.LimitedBy == load.LimitServer) {
			r.LimitedBy = step.LimitedBy
		}
	}
	switch {
	case err != nil || r.Rate > 0:
	case r.Interrupted:
		err = fmt.Errorf("interrupted before any rate met the goal %s", r.Goal)
	default:
		err = fmt.Errorf("no rate met the goal %s", r.Goal)
	}
	r.Outcome = load.NewOutcome(err, r.Interrupted)
	r.Conclusion = r.conclusion()
	return r, err
}

// conclusion returns that of the step that determined LimitedBy or, if no rate was rejected, of the last step. It may return nil.
func (r *Report) conclusion() *load.Conclusion {
	for _, step := range slices.Backward(r.Steps) {
		decisive := r.RejectedRate == 0 || (step.Rate == r.RejectedRate && step.LimitedBy == r.LimitedBy)
		if decisive && step.Result.Conclusion != nil {
			c := *step.Result.Conclusion
			c.Text = "(at " + figure.Value(step.Rate) + "/s) " + c.Text
			return &c
		}
	}
	return nil
}

// step measures one rate and appends the step. It sets Interrupted if the search cannot continue.
func (r *Report) step(ctx context.Context, o Options, rate float64) error {
	r.Interrupted = true
	result, err := o.Measure(ctx, rate)
	switch {
	case err == nil && result.Wrong > 0:
		err = result.Err()
	case ctx.Err() != nil:
		return nil //nolint:nilerr // an incomplete step is not judged
	case err == nil && result.OpenLoop == nil:
		err = errors.New("the load does not support a rate")
	}
	var step Step
	if err == nil {
		step, err = o.Goal.judge(rate, result)
	}
	if err != nil {
		return fmt.Errorf("step at %v operations per second: %w", rate, err)
	}
	o.Conclude(result, !step.Met)
	r.Interrupted, r.Steps = false, append(r.Steps, step)
	o.Show(step)
	return nil
}
