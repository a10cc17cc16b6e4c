//go:build unix

package page

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/chart"
	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/summary"
	"github.com/troupekeeper/troupe/bench/load"
)

// OfResults shows runs that were made one after the other.
func OfResults(results []*load.Result) *Page {
	p := &Page{Title: "troupe bench"}
	var names []string
	for _, r := range results {
		names = append(names, r.Scenario)
		p.Lead = append(p.Lead, leadOf(r))
	}
	if len(names) > 0 {
		p.Title += ": " + strings.Join(names, ", ")
	}
	p.Sections = append(p.Sections, Section{Title: "Results", Tables: []Table{tableOf(results)}})
	if notes := notesOf(results); len(notes) > 0 {
		p.Sections = append(p.Sections, Section{Title: "Notes", Text: notes})
	}
	charts := courseOf(results)
	charts = append(charts, distributionOf(results))
	if bars := kindsOf(results); len(bars.Rows) > 0 {
		charts = append(charts, bars)
	}
	if rate, ok := charts[0].(*chart.Lines); ok && slices.ContainsFunc(results, func(r *load.Result) bool { return r.Disturbed }) {
		rate.Note += "; the run was disturbed" // a PNG has only the charts
	}
	p.Sections = append(p.Sections, Section{Title: "Charts", Drawings: charts})
	return p
}

// leadOf says in one line what was run.
func leadOf(r *load.Result) string {
	how := "closed loop"
	if r.Rate > 0 {
		how = fmt.Sprintf("open loop at %s/s", chart.Short(r.Rate))
	}
	title := r.Title
	if title == "" {
		title = r.Scenario
	}
	text := fmt.Sprintf("%s: %s, connections %d, window %d, %s keys of %d bytes, %s; %.1f s from %s on %s",
		r.Scenario, title, r.Sessions, r.Window, chart.Short(float64(r.Keys)), r.ValueBytes, how, r.Seconds, r.Began,
		strings.Join(r.Servers, ", "))
	if r.ServerVersion != "" {
		text += " (" + r.ServerVersion + ")"
	}
	if r.Distribution == "zipf" {
		text += ", zipf key distribution"
	}
	if r.Interrupted {
		text += " (interrupted)"
	}
	if r.Disturbed {
		text += ". This run was disturbed; see the notes."
	}
	return text
}

// notesOf tells what a run says beside its figures.
func notesOf(results []*load.Result) []string {
	var all []string
	for _, r := range results {
		all = append(all, strings.FieldsFunc(r.Notes(), func(c rune) bool { return c == '\n' })...)
	}
	return all
}

// tableOf is the table that the command prints.
func tableOf(results []*load.Result) Table {
	t := Table{Head: []string{"scenario", "request", "count", "per second", "p50", "p90", "p99", "p99.9", "max"}}
	for _, r := range results {
		for _, l := range summary.Rows(r.Latency, r.Answers) {
			row := []string{r.Scenario, l.Op, figure.Count(float64(l.Count)), figure.Count(float64(l.Count) / max(r.Seconds, 1e-9))}
			t.Rows = append(t.Rows, append(row, summary.Percentiles(l, chart.Duration, 50, 90, 99, 99.9, 100)...))
		}
	}
	return t
}

// courseOf draws throughput and latency over time.
func courseOf(results []*load.Result) []chart.Drawing {
	seconds := chart.Axis{Label: "elapsed time (s)"}
	rate := &chart.Lines{Title: "Throughput over time", Note: "verified replies on all connections",
		X: seconds, Y: chart.Axis{Label: "replies per second"}}
	latency := &chart.Lines{Title: "Latency over time", Note: "median and 99th percentile of the slowest request type",
		X: seconds, Y: chart.Axis{Label: "latency", Scale: chart.Log, Format: chart.Duration}}
	for i, r := range results {
		ofRate := chart.Series{Name: r.Scenario, Ink: i}
		median := chart.Series{Name: r.Scenario + ", median", Ink: 2 * i}
		tail := chart.Series{Name: r.Scenario + ", 99th percentile", Ink: 2*i + 1}
		for _, step := range wholeSteps(r.Series) {
			ofRate.X, ofRate.Y = append(ofRate.X, step.AtSeconds), append(ofRate.Y, float64(step.Answers)/step.Seconds)
			if step.P50US > 0 {
				median.X, median.Y = append(median.X, step.AtSeconds), append(median.Y, step.P50US)
			}
			if step.P99US > 0 && (figure.Latency{Count: step.Answers}).Supports(99) {
				tail.X, tail.Y = append(tail.X, step.AtSeconds), append(tail.Y, step.P99US)
			}
		}
		rate.Series = append(rate.Series, ofRate)
		latency.Series = append(latency.Series, median)
		if len(tail.X) > 0 {
			latency.Series = append(latency.Series, tail)
		}
	}
	return []chart.Drawing{rate, latency}
}

// wholeSteps leaves out a last interval that is only the rest of one, in which
// a rate would mean little.
func wholeSteps(all []load.Interval) []load.Interval {
	if n := len(all); n > 1 && all[n-1].Seconds < all[0].Seconds/2 {
		return all[:n-1]
	}
	return all
}

// distributionOf draws the latencies at rising percentiles.
func distributionOf(results []*load.Result) chart.Drawing {
	d := &chart.Lines{Title: "Latency distribution", Note: "latency at each percentile of the replies",
		X: chart.Axis{Label: "percentile", Scale: chart.Nines, Format: chart.Percent},
		Y: chart.Axis{Label: "latency", Scale: chart.Log, Format: chart.Duration}}
	for _, r := range results {
		for _, l := range r.Latency {
			s := chart.Series{Name: nameOf(results, r, l), Ink: len(d.Series)}
			for _, q := range l.Curve {
				s.X, s.Y = append(s.X, q.Percent), append(s.Y, max(q.US, 1))
			}
			d.Series = append(d.Series, s)
		}
	}
	return d
}

// nameOf names a kind of request, with its scenario if there are several.
func nameOf(results []*load.Result, r *load.Result, l figure.Latency) string {
	if len(results) > 1 && r.Scenario != l.Op {
		return r.Scenario + ": " + l.Op
	}
	return l.Op
}

// kindsOf compares the kinds of request; with one there is nothing to compare.
func kindsOf(results []*load.Result) *chart.Bars {
	b := &chart.Bars{Title: "Request types compared", Note: "each row has its own scale"}
	rows := []struct {
		label, unit string
		of          func(*load.Result, figure.Latency) float64
		format      func(float64) string
	}{
		{"throughput", "per second, higher is better", func(r *load.Result, l figure.Latency) float64 {
			return float64(l.Count) / max(r.Seconds, 1e-9)
		}, chart.Short},
		{"median latency", "lower is better", func(_ *load.Result, l figure.Latency) float64 { return l.P50US }, chart.Duration},
		{"99th percentile", "lower is better", func(_ *load.Result, l figure.Latency) float64 { return summary.Percentile(l, 99) },
			chart.Duration},
		{"99.9th percentile", "lower is better", func(_ *load.Result, l figure.Latency) float64 { return summary.Percentile(l, 99.9) },
			chart.Duration},
	}
	for _, r := range results {
		for _, l := range r.Latency {
			b.Names, b.Inks = append(b.Names, nameOf(results, r, l)), append(b.Inks, len(b.Inks))
		}
	}
	if len(b.Names) < 2 {
		return b
	}
	for _, row := range rows {
		bar := chart.BarRow{Label: row.label, Unit: row.unit}
		for _, r := range results {
			for _, l := range r.Latency {
				v, text := row.of(r, l), "too few samples"
				if !math.IsNaN(v) {
					text = row.format(v)
				}
				bar.Values, bar.Texts = append(bar.Values, v), append(bar.Texts, text)
			}
		}
		if slices.ContainsFunc(bar.Values, func(v float64) bool { return !math.IsNaN(v) }) {
			b.Rows = append(b.Rows, bar)
		}
	}
	return b
}
