//go:build unix

package findrate

import (
	"fmt"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

// saturatedShare is the share of the time above which a busy generator delays both requests and the reading of replies.
const saturatedShare = 0.9

// Step is one open loop of a search.
type Step struct {
	Rate float64 `json:"rate"`
	// LatencyUS is the latency at the goal's percentile, over all request types.
	LatencyUS float64 `json:"latency_us"`
	Met       bool    `json:"met"`
	// Reason explains a missed goal. LimitedBy is its cause, with the values of [load.OpenLoop.LimitedBy].
	Reason    string       `json:"reason,omitempty"`
	LimitedBy string       `json:"limited_by,omitempty"`
	Result    *load.Result `json:"result"`
}

// judge compares the result of an open loop with the goal.
func (g Goal) judge(rate float64, r *load.Result) (Step, error) {
	all, delays := figure.NewHistogram(), figure.NewHistogram()
	for _, l := range r.Latency {
		if err := l.AddTo(all); err != nil {
			return Step{}, err
		}
	}
	if err := r.OpenLoop.SendDelay.AddTo(delays); err != nil {
		return Step{}, err
	}
	at := func(h *hdrhistogram.Histogram) float64 { return float64(h.ValueAtQuantile(g.Percent)) / 1e3 }
	s := Step{Rate: rate, LatencyUS: at(all), LimitedBy: load.LimitServer, Result: r}
	// An unsent operation is not in the histogram, but it has missed the goal if it was due long enough before the end.
	overdue := float64(r.Unsent) - rate*g.Latency.Seconds() - float64(r.Threads)
	switch {
	case r.Refused+r.Lost > 0:
		s.Reason = fmt.Sprintf("%d refused, %d lost", r.Refused, r.Lost)
		if len(r.Messages) > 0 {
			s.Reason += " (" + r.Messages[0].Text + ")"
		}
		return s, nil
	case r.OpenLoop.LimitedBy != "":
		s.Reason, s.LimitedBy = fmt.Sprintf("rate not reached, limited by the %s", r.OpenLoop.LimitedBy), r.OpenLoop.LimitedBy
		return s, nil
	case s.LatencyUS > g.microseconds():
		s.Reason = "latency too high"
	case overdue > 0 && g.exceededWith(all, overdue):
		s.Reason = figure.Count(float64(r.Unsent)) + " operations unsent at the end"
	case all.TotalCount() < g.samples():
		s.Reason = fmt.Sprintf("too few samples: %d of %d", all.TotalCount(), g.samples())
		return s, nil
	default:
		s.Met, s.LimitedBy = true, ""
		return s, nil
	}
	// The generator is responsible if it is saturated, or if its own delay exceeds the goal and accounts for most of the latency.
	if delay := at(delays); delay > g.microseconds() && delay > s.LatencyUS/2 || r.OpenLoop.GeneratorBusy >= saturatedShare {
		s.Reason, s.LimitedBy = s.Reason+", limited by the generator", load.LimitGenerator
	} else if !r.OpenLoop.AutoWindow && delays.TotalCount() < all.TotalCount()/2 {
		s.Reason, s.LimitedBy = s.Reason+", most requests waited for the window", load.LimitWindow
	}
	return s, nil
}

// exceededWith reports whether the goal is missed if overdue operations are added to the latencies in h.
func (g Goal) exceededWith(h *hdrhistogram.Histogram, overdue float64) bool {
	count := float64(h.TotalCount())
	percent := g.Percent * (count + overdue) / count
	return percent > 100 || h.ValueAtQuantile(percent) > int64(g.Latency)
}
