//go:build unix

package page

import (
	"math"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

// timelineOf draws throughput, latency and any errors over time. The results follow each other on one axis, without the unmeasured time
// between them, which can be much longer than a phase.
func timelineOf(results []*load.Result) []Drawing {
	rate := Series{Name: "replies"}
	failed := Series{Name: "errors", Ink: int(inkFailed - InkSeries)}
	median := Series{Name: "median"}
	tail := Series{Name: "99th percentile", Ink: 1}
	var phases, silences []Span
	var start float64
	var errorCount, errorsDrawn int64
	add := func(s *Series, at, y float64) {
		s.X = append(s.X, start+at)
		s.Y = append(s.Y, y)
	}
	rateNote := "verified replies on all connections"
	for _, r := range results {
		for _, step := range FullIntervals(r) {
			add(&rate, step.AtSeconds, float64(step.Answers)/step.Seconds)
		}
		length := r.Seconds
		for _, step := range r.Series { // A short last interval may hold the slowest replies.
			add(&median, step.AtSeconds, gapIfZero(step.P50US))
			add(&tail, step.AtSeconds, gapIfZero(step.P99US))
			add(&failed, step.AtSeconds, float64(step.Failed))
			if step.Answers == 0 && step.P50US == 0 {
				silences = extend(silences, start+step.AtSeconds-step.Seconds, start+step.AtSeconds)
			}
			length, errorsDrawn = max(length, step.AtSeconds), errorsDrawn+step.Failed
		}
		for _, s := range []*Series{&rate, &median, &tail, &failed} {
			add(s, length, math.NaN())
		}
		phases = append(phases, Span{Name: strings.TrimPrefix(r.Scenario, r.Workload+"/"), From: start, To: start + length})
		start, errorCount = start+length, errorCount+r.Refused+r.Lost+r.Wrong
	}
	if slices.ContainsFunc(results, func(r *load.Result) bool { return r.Disturbed }) {
		rateNote += "; the run was disturbed" // a PNG has no notes
	}
	latencyNote := "per interval; below 100 replies, the 99th percentile is about the maximum"
	if len(silences) > 0 {
		latencyNote += "; shaded: no replies"
	}
	latencyLabel := "latency"
	if slices.ContainsFunc(results, func(r *load.Result) bool {
		return len(r.Latency) > 1 && Workload(r) == "" && r.Scenario != "replay"
	}) {
		latencyLabel += " of the slowest request type"
	}
	x := Axis{Label: "elapsed measured time (s)"}
	charts := []Drawing{
		&Lines{Title: "Throughput over time", Note: rateNote, Series: []Series{rate}, Spans: phases,
			X: x, Y: Axis{Label: "replies per second"}},
		&Lines{Title: "Latency over time", Note: latencyNote, Series: []Series{median, tail}, Spans: slices.Concat(phases, silences),
			X: x, Y: Axis{Label: latencyLabel, Scale: Log, Format: Duration}},
	}
	if errorCount == 0 {
		return charts
	}
	note := figure.Count(float64(errorCount)) + " refused, lost or wrong"
	if errorCount > errorsDrawn {
		note += "; not drawn: " + figure.Count(float64(errorCount-errorsDrawn)) + " before or after the measured time"
	}
	return append(charts, &Lines{Title: "Errors over time", Note: note, Series: []Series{failed}, Spans: phases,
		X: x, Y: Axis{Label: "errors per interval", Whole: true}})
}

func gapIfZero(us float64) float64 {
	if us <= 0 {
		return math.NaN()
	}
	return us
}

// extend adds a span, or lengthens the last one if the two touch.
func extend(spans []Span, from, to float64) []Span {
	const rounding = 1e-6
	if n := len(spans); n > 0 && from-spans[n-1].To < rounding {
		spans[n-1].To = to
		return spans
	}
	return append(spans, Span{From: from, To: to})
}
