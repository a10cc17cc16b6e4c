//go:build unix

package diff

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/failover"
	"github.com/troupekeeper/troupe/bench/internal/findrate"
	"github.com/troupekeeper/troupe/bench/load"
)

func TestLargeSlowdownIsNeverWithinTheSpread(t *testing.T) {
	type results = []*load.Result
	for name, c := range map[string]struct {
		a, b results
		want string
	}{
		"short run":       {results{result(900)}, results{result(300)}, verdictWorse},
		"ramp":            {results{result(30, 300, 900)}, results{result(10, 100, 300)}, verdictWorse},
		"stall":           {results{result(900, 900, 900)}, results{result(900, 1, 1)}, verdictWorse},
		"fixed work":      {results{result(900)}, results{result(1, 898, 1)}, verdictWorse},
		"one bad round":   {results{result(900), result(290), result(910)}, results{result(300), result(310), result(295)}, verdictWorse},
		"short stall":     {results{result(900, 900, 900)}, results{result(900, 1, 900)}, verdictUndecided},
		"few samples":     {results{result(3)}, results{result(1)}, verdictUndecided},
		"scattered twice": {results{result(900), result(290), result(910)}, results{result(300), result(950), result(295)}, verdictUndecided},
	} {
		a, b := runOf(t, c.a), runOf(t, c.b)
		d := Of(a, b)
		for _, change := range d.Changes {
			if (change.Metric == "throughput" || change.Metric == "get p50") && change.Verdict != c.want {
				t.Errorf("%s: %s, want %s", name, change.describe(), c.want)
			}
		}
		if err := d.CheckRegression(10); err == nil || !strings.Contains(textOf(t, d), "regression check: read: throughput") {
			t.Errorf("%s: %v\n%s", name, err, textOf(t, d))
		}
		if err := Of(b, a).CheckRegression(10); err != nil {
			t.Errorf("%s, reversed: %v", name, err)
		}
	}
}

func TestRegressionCheck(t *testing.T) {
	for _, c := range []struct {
		want   string // empty if the check passes
		change func(a, b *load.Result)
	}{
		{"", func(_, b *load.Result) { b.PerSecond *= 0.95 }},
		{"", func(_, b *load.Result) { b.Latency[0].P999US *= 3 }},
		{"", func(_, b *load.Result) { b.Latency[0].Count-- }}, // too few for p99.9
		{"", func(_, b *load.Result) { b.Definition = "new" }}, // A is from an earlier release
		{"", func(a, b *load.Result) { a.Lost, b.Lost, a.ErrorsAllowed, b.ErrorsAllowed = 5, 5, true, true }},
		{"", func(a, b *load.Result) {
			a.Workload, b.Workload, a.Definition, b.Definition, b.Title = "w", "w", "same", "same", "reworded (--rate 80)"
		}},
		{"loads differ", func(_, b *load.Result) { b.Title = "other operations" }},
		{"loads differ", func(a, b *load.Result) { a.Verdict, b.Definition = load.VerdictPassed, "new" }},
		{"A failed", func(a, _ *load.Result) { a.Lost = 5 }},
		{"A was interrupted", func(a, _ *load.Result) { a.Interrupted = true }},
		{"get p99 from", func(a, b *load.Result) { a.Latency[0].P99US, b.Latency[0].P99US = 13_500, 431_000 }},
		{"", func(a, b *load.Result) { a.Latency[0].P99US, b.Latency[0].P99US = 135, 4310 }},
		{"-15.0%", func(_, b *load.Result) { b.PerSecond *= 0.85 }},
		{"get p99.9 from 1.00 to 100 s", func(_, b *load.Result) { b.Latency[0].P999US *= 100 }},
		{"B failed", func(_, b *load.Result) { b.Wrong = 1 }},
		{"B failed", func(_, b *load.Result) { b.Thresholds = []load.Threshold{{Text: "p99"}} }},
		{"B failed", func(_, b *load.Result) { b.Verdict = load.VerdictFailed }},
		{"interrupted", func(_, b *load.Result) { b.Interrupted = true }},
		{"errors rose", func(_, b *load.Result) { b.Lost, b.ErrorsAllowed = 1, true }},
		{"lacks metrics", func(_, b *load.Result) { b.Latency[0].Op = "set" }},
		{"no metric in common", func(_, b *load.Result) { b.Scenario = "write" }},
		{"loads differ", func(a, b *load.Result) { a.Definition, b.Definition = "old", "new" }},
		{"loads differ", func(a, b *load.Result) { a.Commit, b.Definition = "abc", "new" }},
	} {
		a, b := result(1000), result(1000)
		c.change(a, b)
		d := Of(runOf(t, a), runOf(t, b))
		if err := d.CheckRegression(10); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q\n%s", err, c.want, textOf(t, d))
		}
	}
}

func TestSummaryAndUnits(t *testing.T) {
	d := Of(runOf(t, result(900)), runOf(t, result(300)))
	wantText(t, d, "get p50 ms 1.11 3.33 +200.0% worse")
	if text := textOf(t, d); !strings.HasSuffix(text, "summary: 2 worse, 0 better, 0 similar, 0 undecided\n") {
		t.Error(text)
	}
	if c := d.Changes[2]; c.Unit != "us" || c.A.Value < 1000 {
		t.Errorf("the JSON must keep its unit: %+v", c)
	}
}

func TestReleasedPhaseWithoutRequestsHasNotFailed(t *testing.T) {
	if s := sideOf(runOf(t, &load.Result{Scenario: "w/wait", Seconds: 1})); s.Verdict != load.VerdictPassed {
		t.Errorf("got %+v", s.Outcome)
	}
}

func TestSearchesWithDifferentStepsHaveTheSameLoad(t *testing.T) {
	steps := []findrate.Step{{Result: &load.Result{Definition: "first"}}, {Result: &load.Result{Definition: "second"}}}
	d := Of(runOf(t, findrate.Report{Rate: 100, Steps: steps[:1]}), runOf(t, findrate.Report{Rate: 200, Steps: steps}))
	if err := d.CheckRegression(10); err != nil {
		t.Error(err)
	}
}

func TestOutcomeOfEveryReport(t *testing.T) {
	for _, document := range []map[string]any{
		{"scenario": "read"}, {"samples": nil, "subjects": nil}, {"points": nil, "subjects": nil}, {"course": nil, "writes": 0},
		{"goal": "p99=1ms", "steps": nil},
	} {
		document["verdict"], document["failures"], document["commit"] = "failed", []string{"disk full"}, "abc"
		wantText(t, Of(runOf(t, result(100)), runOf(t, document)), "generator commit abc; failed", "B failed: disk full")
	}
}

func TestUnknownSpreadIsNotSimilar(t *testing.T) {
	if s := Of(runOf(t, result(900)), runOf(t, result(901))).Summary; s.Similar != 0 || s.Undecided == 0 {
		t.Errorf("got %+v", s)
	}
}

func TestLongestAndTotalOutage(t *testing.T) {
	outages := func(lengths ...float64) *Run {
		f := failover.Report{Seconds: 1, Writes: 5, Course: []int64{5}}
		for _, ms := range lengths {
			f.Breaks = append(f.Breaks, failover.Break{NobodyMS: ms, AllMS: ms})
		}
		return runOf(t, f)
	}
	bad := outages(2000, 84, 84)
	for _, good := range []*Run{outages(), outages(505)} {
		if d := Of(good, bad); d.CheckRegression(10) == nil || d.Summary.Worse != 4 || d.Summary.Better != 0 {
			t.Error(textOf(t, d))
		}
		if err := Of(bad, good).CheckRegression(10); err != nil {
			t.Error(err)
		}
	}
}
