//go:build unix

package diff

import (
	"encoding/json"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/compare"
	"github.com/troupekeeper/troupe/bench/failover"
	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/grow"
	"github.com/troupekeeper/troupe/bench/internal/findrate"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
)

// result returns a run with one interval of a second per rate.
func result(rates ...int64) *load.Result {
	r := &load.Result{Scenario: "read", Sessions: 8, Window: 1, Seconds: float64(len(rates))}
	for _, rate := range rates {
		r.Answers += rate
		r.Series = append(r.Series, load.Interval{Seconds: 1, Answers: rate, P50US: 1e6 / float64(rate)})
	}
	r.PerSecond = float64(r.Answers) / r.Seconds
	r.Latency = []figure.Latency{{Op: "get", Count: r.Answers, P50US: 1e6 / r.PerSecond, P999US: 1e6}}
	return r
}

// runOf reads the documents as one concatenated file.
func runOf(t *testing.T, documents ...any) *Run {
	t.Helper()
	var file strings.Builder
	for _, document := range documents {
		if err := json.NewEncoder(&file).Encode(document); err != nil {
			t.Fatal(err)
		}
	}
	r, err := decode("run.json", strings.NewReader(file.String()))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// textOf returns the printed report, with runs of spaces collapsed.
func textOf(t *testing.T, d *Diff) string {
	t.Helper()
	var text, collapsed strings.Builder
	if err := d.WriteText(&text, 0); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(text.String()) {
		collapsed.WriteString(strings.Join(strings.Fields(line), " ") + "\n")
	}
	return collapsed.String()
}

func wantText(t *testing.T, d *Diff, parts ...string) {
	t.Helper()
	text := textOf(t, d)
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in\n%s", part, text)
		}
	}
}

func TestSpreadAndVerdict(t *testing.T) {
	stalled := result(1, 200, 200, 200, 200, 200, 200, 200, 200, 199)
	for _, c := range []struct {
		a, b []any
		want string
	}{
		{[]any{result(90, 110)}, []any{result(190, 210)}, "throughput ops/s 100 (90.0..110) 200 (190..210) +100.0% better 2 intervals"},
		{[]any{result(90, 110)}, []any{result(40, 60)}, "+100.0% worse 2 intervals"}, // the latency
		{[]any{result(90), result(91)}, []any{result(92), result(93)}, "With fewer than 4 values"},
		{[]any{result(90, 110)}, []any{result(100, 120)}, "110 (100..120) +10.0% within the spread 2 intervals"},
		{[]any{result(90, 110)}, []any{stalled}, "180 (180..200) +80.0% better 2 intervals / 10 intervals"},
		{[]any{result(100)}, []any{result(200)}, "throughput ops/s 100 200 +100.0% spread unknown -"},
		{[]any{result(100), result(300), result(110)}, []any{[]*load.Result{result(200), result(220)}},
			"110 (100..300) 210 (200..220) +90.9% within the spread 3 results / 2 results"},
		{[]any{result(100), result(100)}, []any{result(100, 100)}, "measured time s 1.00 (1.00..1.00) 2.00 +100.0% higher 2 results / -"},
	} {
		d := Of(runOf(t, c.a...), runOf(t, c.b...))
		wantText(t, d, c.want)
		if len(d.Warnings) > 0 {
			t.Errorf("warnings %q", d.Warnings)
		}
	}
}

func TestWarnings(t *testing.T) {
	for want, change := range map[string]func(*load.Result){
		"the load of read differs: window 1 in A, 32 in B":  func(r *load.Result) { r.Window = 32 },
		"rate closed loop in A, 50/s in B":                  func(r *load.Result) { r.Rate = 50 },
		`operations "" in A, "half gets" in B`:              func(r *load.Result) { r.Title = "half gets" },
		"in B, read was disturbed: other programs used 1.6": func(r *load.Result) { r.ForeignCores = 1.66 },
		"in B, read had errors: 0 refused, 3 lost":          func(r *load.Result) { r.Lost = 3 },
		"in B, read: too busy":                              func(r *load.Result) { r.Disturbed, r.Warnings = true, []string{"too busy"} },
		"in B, read was interrupted":                        func(r *load.Result) { r.Interrupted = true },
		"in B, read did not reach its rate":                 func(r *load.Result) { r.Rate, r.Unsent = 50, 900 },
		"machines differ: A ran on host a; B ran on host b": func(r *load.Result) { r.Origins = []load.Origin{{Host: "b"}} },
	} {
		a, b := result(100), result(100)
		a.Origins = []load.Origin{{Host: "a"}}
		change(b)
		wantText(t, Of(runOf(t, a), runOf(t, b)), want)
	}
}

func TestMissingResultsAreNotZero(t *testing.T) {
	d := Of(runOf(t, result(100)), runOf(t, &load.Result{Scenario: "read", Seconds: 1, Server: &load.ServerUsage{CPUUS: 9}}))
	if len(d.Changes) > 0 || len(d.OnlyInB) > 0 {
		t.Errorf("got %+v", d)
	}
	wantText(t, d, "in B, read received no answer", "only in A (run.json): read: throughput; measured time; get p50\n")
}

func TestResultsWithAnotherLoadAreNotRepetitions(t *testing.T) {
	wide := result(900)
	wide.Window = 32
	wantText(t, Of(runOf(t, result(100)), runOf(t, result(100), wide)), "throughput ops/s 100 100", "only in B (run.json): read (load 2): ")
}

func comparison(subject string, cpus int, rates ...int64) *compare.Comparison {
	c := &compare.Comparison{Subjects: []string{subject}, Machine: machine.MachineInfo{Processors: cpus}}
	for i, rate := range rates {
		r := result(rate-1, rate+1)
		c.Samples = append(c.Samples, compare.Sample{Measure: "get w32 c8", Subject: subject, Round: i + 1, Value: r.PerSecond, Result: r})
	}
	return c
}

func TestComparisons(t *testing.T) {
	a, b := comparison("ZooKeeper", 2, 100, 120, 110), comparison("Troupe", 4, 220)
	a.Samples[1].Result.ForeignCores = 0.9
	a.Samples = append(a.Samples, compare.Sample{Measure: "start to first read", Subject: "ZooKeeper", Round: 1, Value: 6})
	b.Samples = append(b.Samples, compare.Sample{Measure: "start to first read", Subject: "Troupe", Round: 1})
	wantText(t, Of(runOf(t, a), runOf(t, b)),
		"get w32 c8 ops/s 110 (100..120) 220 (219..221) +100.0% better 3 rounds / 2 intervals",
		"only in A (run.json): ZooKeeper: results: start to first read\n", "the machines differ: A ran on 2 CPUs",
		"[get w32 c8: ZooKeeper in round 2]", "[start to first read: Troupe in round 1]")
}

func TestComparisonsWithOtherThreadsHaveTheSameLoad(t *testing.T) {
	a, b := comparison("Troupe", 8, 100), comparison("Troupe", 8, 100)
	a.Samples[0].Result.Threads, b.Samples[0].Result.Threads = 1, 4
	if Of(runOf(t, a), runOf(t, b)).Summary.LoadsDiffer {
		t.Error("the loads differ")
	}
}

func TestComparisonsWithOtherRoundTripsDiffer(t *testing.T) {
	near := comparison("Troupe", 8, 100)
	far := comparison("Troupe", 8, 100)
	far.RoundTripMS = 20
	d := Of(runOf(t, near), runOf(t, far))
	wantText(t, d, "round trip in ms 0 in A, 20 in B")
	if !d.Summary.LoadsDiffer {
		t.Error("the loads count as equal")
	}
}

func TestOtherFormats(t *testing.T) {
	for want, document := range map[string]any{
		"throughput ops/s 100 100":       map[string]any{"result": result(100), "servers": []any{}},
		"time to first read s 1.50 1.50": Startup{Seconds: 1.5},
		"highest rate ops/s 900 900":     findrate.Report{Goal: "p99<5ms", Rate: 900, Steps: []findrate.Step{{Result: result(100)}, {}}},
		"time to recover ms 200 (100..300)": failover.Report{
			Seconds: 1, Writes: 5, Course: []int64{5}, Breaks: []failover.Break{{AllMS: 100}, {AllMS: 300}},
		},
		"surviving servers: disconnects count 7": failover.Report{
			Seconds: 1, Writes: 5, Course: []int64{5}, Impact: &failover.Impact{Surviving: failover.Losses{Disconnects: 7}},
		},
		"get at 1,000 ops/s 7.00 7.00": grow.Growth{
			Subjects: []string{"S"}, Points: []grow.Point{{Curve: "znodes", Subject: "S", Size: 1000, Metric: "get", Unit: "ops/s", Value: 7}},
		},
	} {
		wantText(t, Of(runOf(t, document), runOf(t, document)), want)
	}
}

func TestInvalidInput(t *testing.T) {
	for input, want := range map[string]string{
		" \n":                                 "the file is empty",
		"scenario  ops/s":                     "invalid JSON",
		`[{"scenario":"read"`:                 "truncated",
		`[{"scenario":"read"}] x`:             "invalid JSON",
		`[{"scenario":"read","answers":"7"}]`: `field "answers" has an invalid value (string)`,
		`{"samples":7,"subjects":[]}`:         `field "samples"`,
	} {
		if _, err := decode("x", strings.NewReader(input)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", input, err, want)
		}
	}
	for _, input := range []string{"[]", "{}", "null", "7", "[7]", "[null]", "[{}]", `{"result":null}`, `{"samples":[],"subjects":[]}`} {
		if _, err := decode("x", strings.NewReader(input)); err == nil || !strings.Contains(err.Error(), "no benchmark results") {
			t.Errorf("%s: got %v", input, err)
		}
	}
}

func TestTextFromFilesStaysText(t *testing.T) {
	const markup = "<script>\x1b[2J\u009b"
	a, b := result(100), result(100)
	a.Scenario, a.Began, a.Servers, a.Lost, a.Latency[0].Op = markup, markup, []string{markup}, 1, markup
	b.Scenario, b.Title = markup, markup
	d := Of(runOf(t, a), runOf(t, b, a))
	var html strings.Builder
	if err := d.Page().WriteHTML(&html); err != nil {
		t.Fatal(err)
	}
	if got := html.String(); strings.Contains(got, "<script>") || !strings.Contains(got, "&lt;script&gt;") || !strings.Contains(got, "<svg") {
		t.Errorf("page:\n%s", got)
	}
	if text := textOf(t, d); strings.ContainsAny(text, "\x1b\u009b") || !strings.Contains(text, "<script>") {
		t.Errorf("text %q", text)
	}
}

// Any file that is accepted can be compared and written in every format.
func FuzzDecode(f *testing.F) {
	for _, seed := range []string{
		`[{"scenario":"read","answers":1,"per_second":1e308,"series":[{"seconds":1e-320,"answers":9},{"seconds":1e-320}]}]`,
		`{"scenario":"lock","answers":2,"latency":[{"op":"hand-over","count":1,"p50_us":5}],"server":{"cpu_us":-1}}`,
		`{"course":[1,2,3],"writes":6}`,
		`{"subjects":["a","a"],"samples":[{"measure":"get w32 c8","subject":"a","value":1}]}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input string) {
		r, err := decode("x", strings.NewReader(input))
		if err != nil {
			return
		}
		d := Of(r, r)
		if _, err := json.Marshal(d); err != nil {
			t.Error(err)
		}
		if err := d.Page().WriteHTML(io.Discard); err != nil {
			t.Error(err)
		}
		if slices.ContainsFunc(d.Changes, func(c Change) bool { return c.Verdict != verdictWithin && c.Verdict != verdictNoSpread }) {
			t.Errorf("a run differs from itself:\n%s", textOf(t, d))
		}
	})
}
