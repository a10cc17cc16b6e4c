//go:build full && unix

package workload

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

// onePhase returns a workload with two clients and a phase named p. The phase has no duration if duration is "".
func onePhase(duration, activity string) string {
	if duration != "" {
		duration = "duration: " + duration + ", "
	}
	return "tree: {t: {children: 10}}\nclients: {c: {count: 2}}\nphases:\n- {name: p, " + duration + "run: [{clients: c, " + activity + "}]}\n"
}

// wantError checks that err contains want, or is nil if want is "".
func wantError(t *testing.T, input string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%.300q: got %v, want %q", input, err, want)
	}
}

// risingLatency returns count latencies that rise evenly up to slowest.
func risingLatency(op string, count int, slowest time.Duration) figure.Latency {
	h := figure.NewHistogram()
	for i := range count {
		_ = h.RecordValue(int64(slowest) * int64(i+1) / int64(count))
	}
	return figure.Summarise(op, h)
}

func phaseResult(seconds float64, rows ...figure.Latency) *load.Result {
	r := &load.Result{Scenario: "w/p", Seconds: seconds, Latency: rows}
	for _, l := range rows {
		r.Answers += l.Count
	}
	return r
}

func TestThresholdOutcomes(t *testing.T) {
	for text, want := range map[string]string{
		"op: get, p95: 96ms":    "true w.yaml:5: p95 of get: measured 95.0 ms, maximum 96.0 ms",
		"op: get, p95: 94ms":    "false",
		"op: get, median: 51ms": "true",
		"median: 51ms":          "false",
		"op: get, mean: 49ms":   "false",
		"op: get, p12.5: 13ms":  "true",
		"p99: 2s":               "false w.yaml:5: p99 was not checked, because it needs 100 samples of list, but has 10",
		"p99.99: 2s":            "false w.yaml:5: p99.99 was not checked, because it needs 10,000 samples of get, but has 980",
		"op: list, p90: 2s":     "true",
		"op: list, p99: 2s":     "false w.yaml:5: p99 of list was not checked, because it needs 100 samples of list, but has 10",
		"op: list, p99: 1ms":    "false w.yaml:5: p99 of list: measured 1.00 s, maximum 1.00 ms (the slowest of only 10)",
		"op: list, max: 2s":     "true",
		"max: 999ms":            "false",
		"op: set, p99: 1h":      "false w.yaml:5: p99 of set was never measured",
		"op: set, min-rate: 1":  "false",
		"min-rate: 495":         "true",
		"min-rate: 495.01":      "false w.yaml:5: min-rate: measured 495.000/s, minimum 495.010/s",
		"op: list, min-rate: 6": "false",
		"elapsed: 2s":           "true",
		"elapsed: 1.9999s":      "false w.yaml:5: elapsed: measured 2000.00 ms, maximum 1999.90 ms",
		"error-rate: 1%":        "true",
		"error-rate: 0.01":      "true",
		"error-rate: 0.9 %":     "false w.yaml:5: error-rate: measured 1.00%, maximum 0.90%",
		"error-rate: 0":         "false",
	} {
		r := phaseResult(2, risingLatency("get", 980, 100*time.Millisecond), risingLatency("list", 10, time.Second))
		r.Refused, r.Lost, r.ErrorsAllowed = 4, 6, true
		mustParse(t, onePhase("", "steps: [get, list]")+"thresholds: [{"+text+"}]").applyThresholds([]*load.Result{r}, nil)
		if got := fmt.Sprint(r.Thresholds); len(r.Thresholds) != 1 || !strings.HasPrefix(got, "[{"+want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestLatencyNeedsEnoughSamples(t *testing.T) {
	for _, c := range []struct {
		limit, op string
		count     int
		met       bool
	}{
		{"mean: 1s", "set", 9, false}, {"mean: 1s", "set", 10, true}, {"median: 1s", "set", 9, false}, {"median: 1s", "set", 10, true},
		{"p99: 1s", "set", 99, false}, {"p99: 1s", "set", 100, true}, {"max: 1s", "set", 1, true},
		{"p99: 1s", "reconnect", 1, true}, {"p99: 1s", "connect", 1, true}, {"op: connect, p99: 1s", "connect", 1, false},
	} {
		r := phaseResult(2, risingLatency("get", 1000, time.Second/2), risingLatency(c.op, c.count, time.Millisecond))
		mustParse(t, onePhase("", "steps: [get, set]")+"thresholds: [{"+c.limit+"}]").applyThresholds([]*load.Result{r}, nil)
		if r.Thresholds[0].Met != c.met {
			t.Errorf("%+v: got %v", c, r.Thresholds)
		}
	}
}

func TestErrorRateNeedsEnoughRequests(t *testing.T) {
	for limit, want := range map[string]bool{"1%": false, "2%": true, "0": true} {
		r := phaseResult(2, risingLatency("get", 50, time.Millisecond))
		mustParse(t, onePhase("", "steps: [get]")+"thresholds: [{error-rate: "+limit+"}]").applyThresholds([]*load.Result{r}, nil)
		if r.Thresholds[0].Met != want {
			t.Errorf("%s: got %v", limit, r.Thresholds)
		}
		w := mustParse(t, carryOn+onePhase("", "repeat: 25, steps: [get]")+"thresholds: [{error-rate: "+limit+"}]")
		if err := w.Validate(); (err == nil) != want {
			t.Errorf("%s: the validation returned %v", limit, err)
		}
	}
}

func TestMinRateOfAnOpenLoop(t *testing.T) {
	const quick = time.Millisecond
	for _, c := range []struct {
		name, duration, activity, limit string
		seconds                         float64
		gets                            int
		slowest                         time.Duration
		unsent                          int64
		met                             bool
	}{
		{"on time", "4s", "rate: 20, steps: [get]", "20", 4.001, 80, quick, 0, true},
		{"slow last reply", "4s", "rate: 20, steps: [get]", "20", 4.2, 80, quick, 0, true},
		{"pause at the end", "4s", "rate: 20, steps: [get]", "20", 6, 80, 2 * time.Second, 0, false},
		{"waiting for another activity", "4s", "rate: 20, steps: [get]", "20", 6, 80, quick, 0, true},
		{"repeat", "", "rate: 20, repeat: 40, steps: [get]", "20", 4.2, 80, quick, 0, true},
		{"ramp", "4s", "rate: {from: 40, to: 0}, steps: [get]", "20", 4.001, 80, quick, 0, true},
		{"incomplete round", "4.1s", "rate: 20, steps: [set, get]", "10, op: get", 4.101, 40, quick, 0, true},
		{"mix", "4s", "rate: 20, mix: [set, get]", "10, op: get", 4.001, 36, quick, 0, true},
		{"above the share", "4s", "rate: 20, mix: [set, get]", "11, op: get", 4.001, 40, quick, 0, false},
		{"unsent", "4s", "rate: 20, steps: [get]", "20", 4.001, 79, quick, 1, false},
		{"server 4% too slow", "10s", "rate: 20, steps: [get]", "20", 10.4, 200, 400 * time.Millisecond, 0, false},
		{"closed loop", "4s", "steps: [get]", "20", 6, 80, quick, 0, false},
	} {
		w := mustParse(t, onePhase(c.duration, c.activity)+"thresholds: [{min-rate: "+c.limit+"}]")
		wantError(t, c.name, w.Validate(), "")
		r := phaseResult(c.seconds, risingLatency("get", c.gets, c.slowest))
		r.Unsent = c.unsent
		if w.applyThresholds([]*load.Result{r}, nil); r.Thresholds[0].Met != c.met {
			t.Errorf("%s: got %v", c.name, r.Thresholds)
		}
	}
}

func TestThresholdsNeedEvidence(t *testing.T) {
	text := onePhase("", "steps: [get]") + "- {name: q, run: [{clients: c, steps: [get]}]}\n"
	row := risingLatency("get", 10, time.Millisecond)
	for _, limit := range []string{"p50: 1h", "op: get, max: 1h", "phase: q, mean: 1h", "min-rate: 1", "error-rate: 50%"} {
		for name, second := range map[string]*load.Result{
			"not run":     nil,
			"interrupted": {Scenario: "w/q", Seconds: 1, Answers: 10, Latency: []figure.Latency{row}, Interrupted: true},
			"only errors": {Scenario: "w/q", Seconds: 1, Lost: 10, ErrorsAllowed: true},
		} {
			results := []*load.Result{phaseResult(1, row)}
			if second != nil {
				results = append(results, second)
			}
			mustParse(t, text+"thresholds: [{"+limit+"}]").applyThresholds(results, nil)
			wantError(t, limit+", "+name, results[len(results)-1].Judge(), "threshold not met")
		}
	}
}

func TestThresholdsThatCannotApply(t *testing.T) {
	const watch = "{op: get, watch: true, on-event: list}"
	for _, c := range []struct{ activity, limit, want string }{
		{"steps: [get]", "op: set, max: 1s", "w.yaml:5: max of set: the threshold cannot apply, because set never occurs"},
		{"mix: [get, {op: set, weight: 0}]", "op: set, max: 1s", "never occurs"},
		{"steps: [{op: multi, ops: [set]}]", "op: set, max: 1s", "never occurs"},
		{"steps: [delete]", "op: create, max: 1s", ""},
		{"steps: [" + watch + "]", "op: event, max: 1s", "never occurs"},
		{"steps: [" + watch + ", create]", "op: event, max: 1s", "never occurs"},
		{"steps: [{op: list, watch: true}, set]", "op: event, max: 1s", "never occurs"},
		{"steps: [{op: add-watch, mode: recursive}, create]", "op: event, max: 1s", ""},
		{"steps: [set]", "op: event, max: 1s", "never occurs"},
		{"steps: [" + watch + ", set]", "op: list, max: 1s", ""},
		{"steps: [get]", "op: connect, max: 1s", "never occurs"},
		{"steps: [close]", "op: connect, max: 1s", ""},
		{"steps: [expire]", "op: expire, max: 9s", "only for sessions with ephemeral nodes"},
		{"steps: [{op: create, mode: ephemeral}, expire]", "op: expire, max: 9s", ""},
		{"steps: [reconnect]", "op: set-watches, max: 1s", "never occurs"},
		{"steps: [add-watch, reconnect]", "op: set-watches, max: 1s", ""},
		{"rate: 20, steps: [get]", "min-rate: 21", "the rate in phase p is 20.0/s, which is below the minimum of 21.0/s"},
		{"rate: 20, steps: [get, set]", "op: get, min-rate: 12", "is 10.0/s"},
		{"rate: 200, mix: [get, set]", "op: get, min-rate: 150", "is 100/s"},
		{"rate: {from: 0, to: 20}, steps: [get]", "min-rate: 20", "is 10.0/s"},
		{"rate: 20, steps: [" + watch + ", set]", "min-rate: 21", ""},
		{"rate: 20, repeat: 2, steps: [get]", "min-rate: 21", ""},
		{"steps: [get]", "min-rate: 1e9", ""},
		{"steps: [get]", "elapsed: 4s", "longer than 4.00 s"},
		{"repeat: 5, steps: [get]", "elapsed: 1ms", ""},
		{"repeat: 5, rate: 5, steps: [get]", "elapsed: 1s", "longer than 1.80 s"},
		{"steps: [get]", "error-rate: 1%", "on-error: continue"},
		{"steps: [get]", "error-rate: 0", ""},
		{"repeat: 49, steps: [get]", "p99: 1s", "it needs 100 samples of get, but phase p has at most 98"},
		{"repeat: 50, steps: [get]", "p99: 1s", ""},
		{"repeat: 4, steps: [get]", "mean: 1s", "it needs 10 samples"},
		{"repeat: 1, steps: [get]", "max: 1s", ""},
		{"rate: 100, mix: [{op: get, weight: 99}, set]", "p99: 1s", "samples of set"},
		{"rate: 100, mix: [{op: get, weight: 99}, set]", "op: get, p99: 1s", ""},
		{"repeat: 1, steps: [" + watch + ", set]", "op: list, p99: 1s", ""},
		{"steps: [get]", "p999: 1s", "invalid percentile p999"},
		{"steps: [get]", "p0: 1s", "invalid percentile p0"},
		{"steps: [get]", "error-rate: 1", "must be a percentage"},
		{"steps: [get]", "op: get, error-rate: 1%", "cannot be combined with op"},
	} {
		text := onePhase("4s", c.activity) + "thresholds: [{" + c.limit + "}]"
		w, err := parse("w.yaml", []byte(text), 1)
		if err == nil {
			err = w.Validate()
		}
		wantError(t, text, err, c.want)
	}
}
