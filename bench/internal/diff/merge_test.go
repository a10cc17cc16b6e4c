//go:build unix

package diff

import (
	"math"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

// run returns a run of 10 s in which server process 7 used one core.
func run(id string, count int64, each time.Duration) *load.Result {
	h := figure.NewHistogram()
	_ = h.RecordValues(int64(each), count)
	return &load.Result{
		Scenario: "write", Sessions: 8, Seconds: 10, Answers: count, PerSecond: float64(count) / 10,
		Latency: []figure.Latency{figure.Summarise("set", h)}, Server: &load.ServerUsage{Cores: 1, RSSAfter: 100},
		Series:  []load.Interval{{AtSeconds: 4, Seconds: 4, Answers: count / 2}, {AtSeconds: 10, Seconds: 6, Answers: count / 2}},
		Origins: []load.Origin{{ID: id, Host: "one", From: time.Unix(1e9, 0), ServerPIDs: []int{7}}},
	}
}

// mergeWith merges a fast run with a slow one that change has modified.
func mergeWith(change func(b *load.Result)) (*load.Result, error) {
	b := run("b", 200, time.Second)
	change(b)
	merged, err := Merge([]File{{"a.json", []*load.Result{run("a", 9800, time.Millisecond)}}, {"b.json", []*load.Result{b}}})
	if err != nil {
		return nil, err
	}
	return merged[0], nil
}

func TestMergeEqualsOneRunWithAllReplies(t *testing.T) {
	m, err := mergeWith(func(b *load.Result) { b.Lost = 3 })
	if err != nil {
		t.Fatal(err)
	}
	h := figure.NewHistogram()
	_, _ = h.RecordValues(int64(time.Millisecond), 9800), h.RecordValues(int64(time.Second), 200)
	if want := []figure.Latency{figure.Summarise("set", h)}; !reflect.DeepEqual(m.Latency, want) {
		t.Errorf("got %+v, want %+v", m.Latency, want)
	}
	var inSeries int64
	for _, s := range m.Series {
		inSeries += s.Answers
	}
	if m.Answers != 10_000 || inSeries != 10_000 || m.PerSecond != 1000 || m.Sessions != 16 || m.Lost != 3 {
		t.Errorf("%d replies in the series of %+v", inSeries, m)
	}
}

func TestEachServerProcessCountsOnce(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*load.Result)
		cores  float64
	}{
		"same process":    {func(*load.Result) {}, 1},
		"not measured":    {func(b *load.Result) { b.Server = nil }, 1},
		"other process":   {func(b *load.Result) { b.Origins[0].ServerPIDs = []int{8} }, 2},
		"other machine":   {func(b *load.Result) { b.Origins[0].Host = "two" }, 2},
		"includes a.json": {func(b *load.Result) { b.Origins[0].ServerPIDs, b.Server.Cores = []int{7, 8}, 3 }, 3},
	} {
		m, err := mergeWith(c.change)
		if err != nil {
			t.Fatal(err)
		}
		if m.Server.Cores != c.cores || math.Abs(m.Server.CPUUS-c.cores*1000) > 1e-6 {
			t.Errorf("%s: got %+v, want %v cores", name, m.Server, c.cores)
		}
	}
}

func TestPartialOverlapDoesNotOverstateThroughput(t *testing.T) {
	m, err := mergeWith(func(b *load.Result) { b.Origins[0].From = time.Unix(1e9+6, 0) })
	if err != nil {
		t.Fatal(err)
	}
	if m.PerSecond != 10_000/16 || !strings.Contains(m.Notes(), "only 4.0 of 16.0 s") {
		t.Errorf("%v per second, notes %q", m.PerSecond, m.Notes())
	}
}

func TestRefusals(t *testing.T) {
	for want, change := range map[string]func(*load.Result){
		"contain the same run":        func(b *load.Result) { b.Origins[0].ID = "a" },
		"no latency histograms":       func(b *load.Result) { b.Origins = nil },
		"not the same load (scenario": func(b *load.Result) { b.Scenario = "read" },
		"value size: 0 and 5":         func(b *load.Result) { b.ValueBytes = 5 },
		"b.json began 50s after":      func(b *load.Result) { b.Origins[0].From = time.Unix(1e9+60, 0) },
		"b.json: invalid histogram":   func(b *load.Result) { b.Latency[0].Histogram = "damaged" },
		"200 latencies, want 7":       func(b *load.Result) { b.Latency[0].Count = 7 },
	} {
		if _, err := mergeWith(change); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
