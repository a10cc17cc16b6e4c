//go:build unix

package workload

import (
	"fmt"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

// threshold is one limit on a result.
type threshold struct {
	line   int
	phase  string // "" means all measured phases
	op     string // "" means all operations
	metric string
	limit  float64 // in microseconds, or per second for min-rate
}

const (
	metricRate    = "min-rate"
	metricElapsed = "elapsed"
)

var metrics = []string{"mean", "p50", "p90", "p99", "p99.9", "max", metricRate, metricElapsed}

// Check is the outcome of one threshold.
type Check struct {
	Passed bool
	// Text names the threshold, its place in the file and the measured value.
	Text string
}

func (p *parser) threshold(n *yaml.Node) {
	f := p.fields(n, "a threshold", append([]string{"phase", "op"}, metrics...)...)
	var measured []string
	for _, ph := range p.w.phases {
		if ph.measured {
			measured = append(measured, ph.name)
		} else if f.has("phase") && f.values["phase"].Value == ph.name {
			p.fail(f.values["phase"], "invalid threshold: phase %s is not measured", ph.name)
		}
	}
	var t threshold
	if i := f.choice("phase", measured...); f.has("phase") && p.err == nil {
		t.phase = measured[i]
	}
	if f.has("op") {
		t.op = kindNames[f.choice("op", kindNames[:]...)]
	}
	if f.has("op") && f.has(metricElapsed) {
		p.fail(f.values[metricElapsed], "invalid threshold: elapsed applies to phases, so it cannot be combined with op")
	}
	if !slices.ContainsFunc(metrics, f.has) {
		p.fail(n, "invalid threshold: specify a limit, such as `p99: 20ms`, `min-rate: 1000` or `elapsed: 5s`")
	}
	for _, metric := range metrics {
		if !f.has(metric) {
			continue
		}
		t.metric, t.line = metric, f.values[metric].Line
		if metric == metricRate {
			t.limit = p.numberOf(f.values[metric], metric, 0.001, 1e12)
		} else {
			t.limit = float64(f.duration(metric, time.Nanosecond, maxDuration)) / float64(time.Microsecond)
		}
		p.w.thresholds = append(p.w.thresholds, t)
	}
}

// check evaluates the threshold. It fails if the results contain nothing that the threshold applies to.
func (t threshold) check(w *Workload, results []*load.Result) Check {
	subject := t.metric
	if t.op != "" {
		subject += " of " + t.op
	}
	if t.phase != "" {
		subject += " in phase " + t.phase
	}
	text := fmt.Sprintf("%s:%d: %s", w.source, t.line, subject)
	var values []float64
	for _, r := range results {
		if t.phase == "" || r.Scenario == resultName(w, t.phase) {
			values = append(values, t.values(r)...)
		}
	}
	if len(values) == 0 {
		return Check{Text: text + " was never measured"}
	}
	worst := slices.Max(values)
	switch t.metric {
	case metricRate:
		worst = slices.Min(values)
		return Check{worst >= t.limit, fmt.Sprintf("%s: measured %s/s, minimum %s/s", text, figure.Value(worst), figure.Value(t.limit))}
	case metricElapsed:
		worst = 0
		for _, v := range values {
			worst += v
		}
	}
	return Check{worst <= t.limit, fmt.Sprintf("%s: measured %s, maximum %s", text, figure.US(worst), figure.US(t.limit))}
}

// values returns the measurements of one phase that the threshold applies to.
func (t threshold) values(r *load.Result) (values []float64) {
	switch {
	case t.metric == metricElapsed:
		return []float64{r.Seconds * 1e6}
	case t.metric == metricRate && t.op == "":
		return []float64{r.PerSecond}
	}
	for _, l := range r.Latency {
		if t.op == "" || l.Op == t.op {
			values = append(values, map[string]float64{
				"mean": l.MeanUS, "p50": l.P50US, "p90": l.P90US, "p99": l.P99US, "p99.9": l.P999US, "max": l.MaxUS,
				metricRate: float64(l.Count) / r.Seconds,
			}[t.metric])
		}
	}
	return values
}
