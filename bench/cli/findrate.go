//go:build unix

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/internal/findrate"
	"github.com/troupekeeper/troupe/bench/internal/workload"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// The times of one step of --find-rate, unless --duration and --warmup are given.
const (
	stepDuration = 3 * time.Second
	stepWarmup   = 500 * time.Millisecond
)

// bindFindRate adds the flag that searches for a rate.
func (f *flags) bindFindRate(c *cobra.Command) {
	c.Flags().StringVar(&f.goal, "find-rate", "", "find the highest rate that meets this latency `goal`, such as p99=5ms, in short steps")
}

// searchOptions validates the flags of a search and applies the default times of a step.
func (f *flags) searchOptions(c *cobra.Command, length time.Duration) (findrate.Options, error) {
	set := c.Flags()
	if !set.Changed("duration") {
		f.cfg.Duration = cmp.Or(length, stepDuration)
	}
	if !set.Changed("warmup") {
		f.cfg.Warmup = min(stepWarmup, f.cfg.Duration)
	}
	goal, err := findrate.ParseGoal(f.goal)
	switch {
	case err != nil:
		err = fmt.Errorf("--find-rate: %w", err)
	case f.cfg.Requests != 0:
		err = errors.New("--find-rate cannot be combined with --requests; set the length of a step with --duration")
	case set.Changed("start-at"):
		err = errors.New("--find-rate cannot be combined with --start-at, because each generator would choose its own rates; use --rate")
	case f.cfg.Duration <= 0:
		err = fmt.Errorf("invalid duration %v: --find-rate needs a positive length for each step", f.cfg.Duration)
	}
	f.cfg.AutoWindow = !set.Changed("window")
	return findrate.Options{Goal: goal, First: f.cfg.Rate, Duration: f.cfg.Duration}, wrongUse(err)
}

// findScenarioRate runs --find-rate for a scenario.
func (f *flags) findScenarioRate(ctx context.Context, c *cobra.Command, s load.Scenario) error {
	prepared := false
	return f.findRate(ctx, c, 0, func(ctx context.Context, cfg load.Config) (*load.Result, error) {
		cfg.SkipPrepare = prepared && !s.Exclusive
		result, err := load.Run(ctx, cfg, s)
		prepared = prepared || err == nil
		return result, err
	})
}

// findWorkloadRate runs --find-rate for a workload.
func (f *flags) findWorkloadRate(ctx context.Context, c *cobra.Command, w *workload.Workload) error {
	search, err := w.Search()
	if err != nil {
		return wrongUse(fmt.Errorf("--find-rate: %w", err))
	}
	f.cfg.Rate = cmp.Or(f.cfg.Rate, search.Rate)
	return f.findRate(ctx, c, search.Duration, func(ctx context.Context, cfg load.Config) (*load.Result, error) {
		report, err := search.Step(ctx, cfg)
		for _, warning := range report.Warnings {
			_, _ = fmt.Fprintln(c.ErrOrStderr(), "warning:", warning)
		}
		if err != nil {
			return nil, err
		}
		return report.Results[0], nil
	})
}

// measureFunc runs one step of a search.
type measureFunc func(context.Context, load.Config) (*load.Result, error)

// findRate runs a search and writes its report. Unless it is 0, length replaces the default duration of a step.
func (f *flags) findRate(ctx context.Context, c *cobra.Command, length time.Duration, measure measureFunc) error {
	o, err := f.searchOptions(c, length)
	if err != nil {
		return err
	}
	out := c.OutOrStdout()
	if f.stdoutTaken() { // the steps then count as progress
		if out = c.ErrOrStderr(); f.quiet {
			out = io.Discard
		}
	}
	var writeErr error
	write := func(line string) {
		if writeErr == nil {
			_, writeErr = fmt.Fprintln(out, line)
		}
	}
	version := f.identifyServers(ctx)
	o.Conclude = f.watch(ctx).Conclude
	erase := f.progress(c.ErrOrStderr())
	o.Measure = func(ctx context.Context, rate float64) (*load.Result, error) {
		defer erase()
		cfg := f.cfg
		cfg.Rate = rate
		result, err := measure(ctx, cfg)
		if result != nil {
			result.ServerVersion = version
		}
		return result, err
	}
	steps := 0
	o.Show = func(s findrate.Step) {
		if steps++; steps == 1 {
			write(stepLine("step", o.Goal.Heading()))
		}
		write(stepLine(steps, s.Row()))
	}
	report, err := findrate.Run(ctx, o)
	if len(report.Steps) == 0 {
		return f.writeOutcome(c, err)
	}
	write(strings.TrimSpace(strings.Join(report.Summary(), "\n") + "\n" + report.Conclusion.Format(screen.Width(out))))
	return errors.Join(err, unlessPipeClosed(writeErr), writeJSON(c, f.json, report), writePage(c, report.Page(), f.html, f.png))
}

// stepLine formats a row with fixed column widths, because each row is printed before the next is known.
func stepLine(number any, row []string) string {
	return fmt.Sprintf("%4v %11s %11s %9s  %s", number, row[0], row[1], row[2], row[3])
}
