//go:build unix

package page

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/summary"
	"github.com/troupekeeper/troupe/bench/load"
)

const (
	// maxSharedSeries is the number of request types up to which several results share their latency charts.
	maxSharedSeries = 4
	// maxPictureCharts limits the size of the picture, which is drawn in memory.
	maxPictureCharts = 24
)

// OfResults shows runs that were made one after the other, with their combined outcome.
func OfResults(results []*load.Result) *Page {
	p := &Page{Title: "troupe bench"}
	var names []string
	var allowed int64
	for _, r := range results {
		if name := cmp.Or(r.Workload, r.Scenario); !slices.Contains(names, name) {
			names = append(names, name)
		}
		p.Lead = append(p.Lead, leadOf(r))
		if r.ErrorsAllowed {
			allowed += r.Refused + r.Lost
		}
	}
	if len(names) > 0 {
		p.Title += ": " + strings.Join(names, ", ")
	}
	p.SetOutcome(outcomeOf(results))
	if allowed > 0 {
		p.banner.Verdict = fmt.Sprintf("%s (allowed errors: %s)", cmp.Or(p.banner.Verdict, "unknown"), figure.Count(float64(allowed)))
		if p.banner.Ink == inkPassed {
			p.banner.Ink = inkWarning
		}
	}
	if lines := thresholdsOf(results); len(lines) > 0 {
		p.Sections = append(p.Sections, Section{Title: "Thresholds", Text: lines})
	}
	p.Sections = append(p.Sections, Section{Title: "Results", Tables: []Table{tableOf(results)}})
	if notes := notesOf(results); len(notes) > 0 {
		p.Sections = append(p.Sections, Section{Title: "Notes", Text: notes})
	}
	charts := timelineOf(results)
	var bars []Drawing
	for _, group := range groupsOf(results) {
		charts = append(charts, distributionOf(group))
		if len(group.kinds) > 1 {
			bars = append(bars, kindsOf(group))
		}
	}
	if charts = append(charts, bars...); len(charts) > maxPictureCharts {
		p.Picture = charts[:maxPictureCharts]
	}
	p.Sections = append(p.Sections, Section{Title: "Charts", Drawings: charts})
	return p
}

// outcomeOf combines the outcomes of the results. It judges copies, because results of earlier releases have no verdict.
func outcomeOf(results []*load.Result) load.Outcome {
	o := load.Outcome{Conclusion: load.ConclusionOf(results)}
	interrupted := false
	for _, r := range results {
		judged := *r
		interrupted = interrupted || r.Interrupted
		o.Commit = cmp.Or(o.Commit, r.Commit)
		o.Conclude(judged.Judge(), interrupted)
	}
	if o.Verdict == load.VerdictPassed && slices.ContainsFunc(results, ThresholdsUnknown) {
		o.Verdict = ""
	}
	return o
}

func thresholdsOf(results []*load.Result) []string {
	var lines []string
	for _, r := range results {
		for _, t := range r.Thresholds {
			line := "threshold not met: " + t.Text
			if t.Met {
				line = "threshold met: " + t.Text
			}
			if !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}
	return lines
}

// parametersOf lists the parameters that apply to the load. The activities of a workload differ in their windows, sizes and pacing, and a
// replay has none of these.
func parametersOf(r *load.Result) []string {
	parts := []string{r.Title, r.Definition, fmt.Sprintf("connections %d", r.Sessions)}
	switch {
	case Workload(r) != "":
		if r.Rate > 0 {
			parts = append(parts, fmt.Sprintf("scheduled at %s/s on average", Short(r.Rate)))
		}
	case r.Window > 0:
		parts = append(parts, fmt.Sprintf("window %d", r.Window))
		if r.Keys > 0 {
			parts = append(parts, fmt.Sprintf("%s keys of %d bytes", Short(float64(r.Keys)), r.ValueBytes))
		}
		how := "closed loop"
		if r.Rate > 0 {
			how = fmt.Sprintf("open loop at %s/s", Short(r.Rate))
		}
		parts = append(parts, how)
	}
	return slices.DeleteFunc(slices.Compact(parts), func(part string) bool { return part == "" })
}

// leadOf says in one line what was run.
func leadOf(r *load.Result) string {
	text := fmt.Sprintf("%s: %s; %s from %s on %s",
		r.Scenario, strings.Join(parametersOf(r), ", "), Duration(r.Seconds*1e6), r.Began, strings.Join(r.Servers, ", "))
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
			t.Rows = append(t.Rows, append(row, summary.Percentiles(l, Duration, 50, 90, 99, 99.9, 100)...))
		}
	}
	return t
}

// kind is one request type of one result.
type kind struct {
	figure.Latency
	name      string
	ink       int
	perSecond float64
}

// kindGroup holds the request types that share a chart, each in its own color. The suffix follows the chart's title.
type kindGroup struct {
	suffix string
	kinds  []kind
}

// groupsOf divides the request types among charts: one for all results if they have few, and otherwise at least one per result. In that
// case a request type has the same color in all charts, if there are enough colors.
func groupsOf(results []*load.Result) []kindGroup {
	var ops []string
	for _, r := range results {
		for _, l := range r.Latency {
			if !slices.Contains(ops, l.Op) {
				ops = append(ops, l.Op)
			}
		}
	}
	var shared kindGroup
	var separate []kindGroup
	for _, r := range results {
		parts := (len(r.Latency) + SeriesInks - 1) / SeriesInks
		for part := range parts { // Even parts leave no request type alone, without a legend or bars.
			latencies := r.Latency[part*len(r.Latency)/parts : (part+1)*len(r.Latency)/parts]
			group := kindGroup{suffix: ": " + r.Scenario}
			if parts > 1 {
				group.suffix = fmt.Sprintf(" (%d of %d)%s", part+1, parts, group.suffix)
			}
			for i, l := range latencies {
				k := kind{Latency: l, name: l.Op, ink: i, perSecond: float64(l.Count) / max(r.Seconds, 1e-9)}
				if len(ops) <= SeriesInks {
					k.ink = slices.Index(ops, l.Op)
				}
				group.kinds = append(group.kinds, k)
				if k.ink = len(shared.kinds); len(results) > 1 && r.Scenario != l.Op {
					k.name = strings.TrimPrefix(r.Scenario, r.Workload+"/") + ": " + l.Op
				}
				shared.kinds = append(shared.kinds, k)
			}
			separate = append(separate, group)
		}
	}
	if n := len(shared.kinds); n > 0 && n <= maxSharedSeries {
		return []kindGroup{shared}
	}
	return separate
}

// distributionOf draws the latencies at rising percentiles. The note gives the maximum, which the curves do not reach.
func distributionOf(g kindGroup) Drawing {
	slowest := slices.MaxFunc(g.kinds, func(a, b kind) int { return cmp.Compare(a.MaxUS, b.MaxUS) })
	d := &Lines{Title: "Latency distribution" + g.suffix,
		Note: fmt.Sprintf("latency at each percentile; maximum %s (%s)", Duration(slowest.MaxUS), slowest.name),
		X:    Axis{Label: "percentile", Scale: Nines, Format: Percent},
		Y:    Axis{Label: "latency", Scale: Log, Format: Duration}}
	for _, k := range g.kinds {
		s := Series{Name: k.name, Ink: k.ink}
		for _, q := range k.Curve {
			s.X, s.Y = append(s.X, q.Percent), append(s.Y, max(q.US, 1))
		}
		d.Series = append(d.Series, s)
	}
	return d
}

// kindsOf compares the request types. Each bar is labeled, so that the chart does not depend on color.
func kindsOf(g kindGroup) *Bars {
	b := &Bars{Title: "Request types compared" + g.suffix, Note: "each row has its own scale; percentiles need enough samples"}
	for _, k := range g.kinds {
		b.Names, b.Inks = append(b.Names, k.name), append(b.Inks, k.ink)
	}
	addRow := func(label, unit string, format func(float64) string, of func(kind) float64) {
		row := BarRow{Label: label, Unit: unit}
		for _, k := range g.kinds {
			row.Values, row.Texts = append(row.Values, of(k)), append(row.Texts, fmt.Sprintf("%s (%.32s)", format(of(k)), k.name))
		}
		if slices.ContainsFunc(row.Values, func(v float64) bool { return !math.IsNaN(v) }) {
			b.Rows = append(b.Rows, row)
		}
	}
	addLatency := func(label string, percent float64) {
		addRow(label, "lower is better", Duration, func(k kind) float64 { return summary.Percentile(k.Latency, percent) })
	}
	addRow("throughput", "per second, higher is better", Short, func(k kind) float64 { return k.perSecond })
	addLatency("median latency", 50)
	addLatency("99th percentile", 99)
	addLatency("99.9th percentile", 99.9)
	return b
}
