//go:build unix

package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
)

// Report is the outcome of a run.
type Report struct {
	// Results has one entry per measured phase, named WORKLOAD/PHASE. A failure outside of those phases is in the last entry. If the run
	// failed before the first of them, that is an empty result with the workload's name.
	Results []*load.Result
	// Elapsed is the total time of the measured phases.
	Elapsed time.Duration
	// Warnings describe nodes that remain on the server.
	Warnings []string
}

// Err returns the failures of all results, each of them once, or nil if there are none.
func (r *Report) Err() error {
	var all load.Outcome
	for _, result := range r.Results {
		for _, text := range result.Failures {
			all.Conclude(errors.New(text), false)
		}
	}
	if len(all.Failures) == 0 {
		return nil
	}
	return errors.New(strings.Join(all.Failures, "\n"))
}

// conclude gives each result its verdict. ended is the error that ended the run early, and cleanup that of the cleanup; both may be nil.
func (r *runner) conclude(ended, cleanup error) {
	w, report := r.w, r.report
	interrupted := errors.Is(ended, context.Canceled)
	switch {
	case interrupted && w.HasThresholds():
		ended = fmt.Errorf("%s: interrupted, so the thresholds were not checked", w.Name)
	case interrupted && len(report.Results) > 0:
		ended = nil
	}
	measured := report.Results
	if len(measured) == 0 {
		if ended == nil && cleanup == nil {
			return
		}
		report.Results = []*load.Result{{
			Scenario: w.Name, Title: w.Description, Servers: r.cfg.Servers, Began: r.began.UTC().Format(time.RFC3339), ForeignCores: -1,
			Outcome: load.NewOutcome(nil, interrupted),
		}}
	}
	last := report.Results[len(report.Results)-1]
	r.moveNotes(last)
	last.Interrupted = last.Interrupted || interrupted
	for _, result := range report.Results {
		result.Workload, result.Definition, result.ErrorsAllowed = w.Name, w.definition(), w.continueOnError
	}
	if !interrupted {
		w.applyThresholds(measured, r.failed)
	}
	if ended != nil { // the phase may be incomplete
		last.Thresholds = slices.DeleteFunc(last.Thresholds, func(t load.Threshold) bool { return t.Met })
	}
	for _, result := range report.Results {
		_ = result.Judge() // the result keeps its failures
	}
	if ended != nil && slices.ContainsFunc(last.Failures, func(text string) bool { return sameCause(text, ended) }) {
		ended = nil
	}
	last.Conclude(errors.Join(ended, cleanup), last.Interrupted)
}

// sameCause reports whether err ends with the cause that a failure of the form "PHASE: COUNT: CAUSE" names.
func sameCause(failure string, err error) bool {
	parts := strings.SplitN(failure, ": ", 3)
	return len(parts) == 3 && strings.HasSuffix(err.Error(), parts[2])
}
