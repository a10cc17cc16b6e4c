//go:build unix

package findrate

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

var fiveMS = Goal{Percent: 99, Latency: 5 * time.Millisecond}

func TestParseGoal(t *testing.T) {
	for _, text := range []string{"p99=5ms", "P99 < 5 ms", "p99<=5ms", "p99:5000us", "99%=0.005s", "99=5ms", "p99 5ms", "5ms"} {
		if got, err := ParseGoal(text); err != nil || got != fiveMS {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
	for text, want := range map[string]float64{"p99.9=1s": 99.9, "p999=1s": 99.9, "median=1s": 50, "max=1s": 100} {
		if got, err := ParseGoal(text); err != nil || got.Percent != want {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "p99", "p99=5", "p99>5ms", "p99=-5ms", "p99=0s", "p0=5ms", "p101=5ms", "p99=5parsec", "p99=1h"} {
		if _, err := ParseGoal(text); err == nil || !strings.Contains(err.Error(), "p99=5ms") {
			t.Errorf("%q: got %v, want an error with an example", text, err)
		}
	}
}

func latencies(count int64, each time.Duration) figure.Latency {
	h := figure.NewHistogram()
	_ = h.RecordValues(int64(each), count)
	return figure.Summarise("set", h)
}

// measured returns the result of a step whose replies all took the same time.
func measured(count int64, each time.Duration) *load.Result {
	return &load.Result{Threads: 1, Latency: []figure.Latency{latencies(count, each)}, OpenLoop: &load.OpenLoop{AutoWindow: true}}
}

func TestJudge(t *testing.T) {
	slow := func(r *load.Result) { r.Latency = append(r.Latency, latencies(20, time.Second)) }
	for _, c := range []struct {
		name          string
		change        func(*load.Result)
		reason, limit string
	}{
		{"fast", func(*load.Result) {}, "", ""},
		{"recent requests in flight", func(r *load.Result) { r.OpenLoop.Unanswered = 5 }, "", ""},
		{"slow second request type", slow, "latency too high", load.LimitServer},
		{"stall at the end", func(r *load.Result) { r.Unsent = 40 }, "unsent at the end", load.LimitServer},
		{"few samples", func(r *load.Result) { *r = *measured(50, time.Millisecond) }, "too few samples", load.LimitServer},
		{"no samples", func(r *load.Result) { r.Latency = nil }, "too few samples", load.LimitServer},
		{"errors", func(r *load.Result) { r.Refused = 1 }, "1 refused", load.LimitServer},
		{"rate missed", func(r *load.Result) { r.OpenLoop.LimitedBy = load.LimitWindow }, "rate not reached", load.LimitWindow},
		{"sent late", func(r *load.Result) { slow(r); r.OpenLoop.SendDelay = r.Latency[1] }, "generator", load.LimitGenerator},
		{"waited for the window", func(r *load.Result) { slow(r); r.OpenLoop.AutoWindow = false }, "window", load.LimitWindow},
	} {
		r := measured(1000, time.Millisecond)
		c.change(r)
		s, err := fiveMS.judge(1000, r)
		if err != nil || s.Met != (c.reason == "") || !strings.Contains(s.Reason, c.reason) || s.LimitedBy != c.limit {
			t.Errorf("%s: met %v, reason %q, limit %q, error %v", c.name, s.Met, s.Reason, s.LimitedBy, err)
		}
	}
}

// Whichever single step gives the wrong verdict, the search ends just below the capacity.
func TestSearchSurvivesOneNoisyStep(t *testing.T) {
	s := search{first: 1000, lowest: 10, highest: load.RateMax}
	for _, capacity := range []float64{10, 37, 999, 1000, 23_456, 3e6, load.RateMax} {
		for noisy := -1; noisy < 30; noisy++ {
			var steps []Step
			for rate, ok := s.next(nil); ok; rate, ok = s.next(steps) {
				if steps = append(steps, Step{Rate: rate, Met: (rate <= capacity) != (len(steps) == noisy)}); len(steps) > 50 {
					t.Fatalf("capacity %v, noisy step %d: the search does not end: %v", capacity, noisy, steps)
				}
			}
			if best, _ := bounds(steps); best > capacity || best < capacity/precision {
				t.Errorf("capacity %v, noisy step %d: found %v", capacity, noisy, best)
			}
		}
	}
}

func TestRunReportsHowTheSearchEnded(t *testing.T) {
	fast := func() *load.Result { return measured(1000, time.Millisecond) }
	first := false // each rejected rate has two steps
	for _, c := range []struct {
		name         string
		above        float64 // the steps up to this rate meet the goal
		then         func(cancel func()) (*load.Result, error)
		summary, err string
	}{
		{"no rate", 0, func(func()) (*load.Result, error) { return measured(1000, time.Second), nil }, "no rate meets", "no rate met"},
		{"generator", 4000, func(func()) (*load.Result, error) {
			r := fast()
			r.OpenLoop.LimitedBy = load.LimitGenerator
			return r, nil
		}, "/s) generator", ""},
		{"interrupted", 4000, func(cancel func()) (*load.Result, error) { cancel(); return fast(), nil }, "so far that meets", ""},
		{"no rejected rate", 4000, func(cancel func()) (*load.Result, error) { cancel(); return fast(), nil }, "conclusion: (at 4,000/s)", ""},
		{"the steps disagree", 4000, func(func()) (*load.Result, error) {
			r := measured(1000, time.Second)
			first = !first
			if first {
				r.OpenLoop.LimitedBy = load.LimitGenerator
			}
			return r, nil
		}, "/s) generator", ""},
		{"server gone", 4000, func(func()) (*load.Result, error) { return nil, errors.New("refused") }, "4,000", "refused"},
		{"wrong reply", 4000, func(func()) (*load.Result, error) { return &load.Result{Wrong: 1}, nil }, "4,000", "wrong"},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		shown := 0
		r, err := Run(ctx, Options{
			Goal: fiveMS, Duration: time.Second, Show: func(Step) { shown++ },
			Conclude: func(r *load.Result, _ bool) { r.Conclusion = &load.Conclusion{Text: r.OpenLoop.LimitedBy} },
			Measure: func(_ context.Context, rate float64) (*load.Result, error) {
				if rate <= c.above {
					return fast(), nil
				}
				return c.then(cancel)
			},
		})
		cancel()
		if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: got error %v, want %q", c.name, err, c.err)
		}
		summary := strings.Join(r.Summary(), "\n") + r.Conclusion.Format(0)
		if r.Rate != c.above || shown != len(r.Steps) || !strings.Contains(summary, c.summary) {
			t.Errorf("%s: rate %v, %d of %d steps shown, summary %q", c.name, r.Rate, shown, len(r.Steps), summary)
		}
	}
}
