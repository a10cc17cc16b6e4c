//go:build unix

package findrate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/summary"
	"github.com/troupekeeper/troupe/bench/page"
	"github.com/troupekeeper/troupe/messages/text"
)

// Heading returns the column names for [Step.Row].
func (g Goal) Heading() []string {
	return []string{"rate", "ops/s", g.percentile(), "goal " + g.String()}
}

// Row returns the step as a row of a table.
func (s Step) Row() []string {
	latency, outcome := "-", "met"
	if s.LatencyUS > 0 {
		latency = figure.US(s.LatencyUS)
	}
	if !s.Met {
		outcome = "missed: " + summary.WithoutLimit(s.Reason)
	}
	if s.Result.Disturbed {
		outcome += " (disturbed)"
	}
	return []string{figure.Value(s.Rate), figure.Value(s.Result.PerSecond), latency, outcome}
}

// Summary returns the result of the search, one sentence per element.
func (r *Report) Summary() []string {
	var lines []string
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	if len(r.Steps) > 0 && r.Steps[0].Result.ServerVersion != "" {
		add("server: %s", summary.Server(r.Steps[0].Result.ServerVersion, r.Steps[0].Result.Servers))
	}
	if slices.ContainsFunc(r.Steps, func(s Step) bool { return s.Result.Disturbed }) {
		add("warning: other processes disturbed some steps; repeat the search on a quiet machine")
	}
	switch {
	case r.Interrupted && r.Rate > 0:
		add("interrupted; the highest rate so far that meets %s: %s operations per second", r.Goal, figure.Value(r.Rate))
	case r.Interrupted:
		add("interrupted; no rate has met %s so far", r.Goal)
	case r.Rate > 0:
		add("highest rate that meets %s: %s operations per second", r.Goal, figure.Value(r.Rate))
	default:
		add("no rate meets %s, down to %s operations per second; if no request failed, relax the goal, or raise --duration so that "+
			"lower rates yield enough samples", r.Goal, figure.Value(r.RejectedRate))
	}
	for _, s := range slices.Backward(r.Steps) {
		if s.Rate == cmp.Or(r.Rate, r.RejectedRate) {
			add("at that rate, the generator %s", summary.Traffic(s.Result.SentPerSecond, s.Result.ReceivedPerSecond))
			break
		}
	}
	return lines
}

// Page returns the report with a chart of latency over rate.
func (r *Report) Page() *page.Page {
	p := &page.Page{Title: "troupe bench: highest rate with " + r.Goal, Lead: r.Summary()}
	p.SetOutcome(r.Outcome)
	table := page.Table{Head: r.goal.Heading()}
	for _, s := range r.Steps {
		table.Rows = append(table.Rows, s.Row())
	}
	if len(r.Steps) > 0 {
		first := r.Steps[0].Result
		p.Lead = append(p.Lead, fmt.Sprintf("%s: %s to %s, steps of %.1f s from %s",
			first.Scenario, text.Plural(first.Sessions, "connection"), strings.Join(first.Servers, ", "), first.Seconds, first.Began))
	}
	p.Sections = []page.Section{{Title: "Chart", Drawings: []page.Drawing{r.chart()}}, {Title: "Steps", Tables: []page.Table{table}}}
	return p
}

// chart draws the latency at each rate. Of several steps at one rate, it shows the last, which decided.
func (r *Report) chart() page.Drawing {
	latencies := make(map[float64]float64)
	for _, s := range r.Steps {
		if s.LatencyUS > 0 {
			latencies[s.Rate] = s.LatencyUS
		}
	}
	measured := page.Series{Name: r.goal.percentile()}
	goal := page.Series{Name: "goal", Dashed: true, Ink: 1}
	for _, rate := range slices.Sorted(maps.Keys(latencies)) {
		measured.X, measured.Y = append(measured.X, rate), append(measured.Y, latencies[rate])
		goal.X, goal.Y = append(goal.X, rate), append(goal.Y, r.GoalUS)
	}
	note := "no rate met " + r.Goal
	if r.Rate > 0 {
		note = fmt.Sprintf("highest rate with %s: %s per second", r.Goal, figure.Value(r.Rate))
	}
	return &page.Lines{
		Title: "Latency over rate", Note: note, Series: []page.Series{measured, goal},
		X: page.Axis{Label: "scheduled operations per second", Scale: page.Log},
		Y: page.Axis{Label: "latency", Scale: page.Log, Format: page.Duration},
	}
}
