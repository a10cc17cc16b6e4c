//go:build unix

package page

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

func TestWorkloadPageStartsWithItsOutcome(t *testing.T) {
	first := &load.Result{Scenario: "w/a", Workload: "w", Window: 1, Keys: 5, Answers: 1, Outcome: load.Outcome{Commit: "abc"}}
	last := *first
	first.Thresholds, first.Failures = []load.Threshold{{Text: "slow"}, {Met: true, Text: "fast"}}, []string{"<disk> full"}
	p := OfResults([]*load.Result{first, &last})
	text := checkPage(t, p)
	top, _, _ := strings.Cut(text, "<h2>")
	picture := SVG(p.banner.above([]Drawing{&Lines{}}, 1)[0])
	for _, want := range []string{"Verdict: failed", "threshold not met: slow", "&lt;disk&gt; full", "commit: abc"} {
		if !strings.Contains(top, want) || !strings.Contains(picture, want) {
			t.Errorf("no %q in\n%s\nor in\n%s", want, top, picture)
		}
	}
	if !strings.Contains(text, "threshold met: fast") || strings.Contains(text, "0 bytes") || strings.Contains(text, "closed loop") {
		t.Error(text)
	}
}

func TestTimelineShowsPhasesStallsAndErrors(t *testing.T) {
	fast := load.Interval{AtSeconds: 1, Seconds: 1, Answers: 500, P50US: 100, P99US: 200}
	charts := timelineOf([]*load.Result{
		{Scenario: "w/a", Workload: "w", Seconds: 1, Series: []load.Interval{fast}},
		{Scenario: "w/b", Workload: "w", Seconds: 3.25, Lost: 3, Series: []load.Interval{
			fast, {AtSeconds: 2, Seconds: 1}, {AtSeconds: 3, Seconds: 1},
			{AtSeconds: 3.25, Seconds: 0.25, Answers: 8, P50US: 100, P99US: 2e6, Failed: 3},
		}},
	})
	latency := charts[1].(*Lines)
	if want := []Span{{Name: "a", To: 1}, {Name: "b", From: 1, To: 4.25}, {From: 2, To: 4}}; !slices.Equal(latency.Spans, want) {
		t.Errorf("got %v, want %v", latency.Spans, want)
	}
	if s := latency.Series[0]; !math.IsNaN(s.Y[slices.Index(s.X, 3)]) {
		t.Errorf("the stall has a latency: %v", s)
	}
	for i, want := range []string{"b, replies: 500 at 2<", "b, 99th percentile: 2 s at 4.25<", "b, errors: 3 at 4.25<"} {
		if !strings.Contains(SVG(charts[i]), want) {
			t.Errorf("no %q in chart %d", want, i)
		}
	}
}

func TestNoChartRepeatsAColor(t *testing.T) {
	for _, ops := range []int{1, 6, 25} {
		r := &load.Result{}
		for i := range ops {
			r.Latency = append(r.Latency, figure.Latency{Op: fmt.Sprint(i)})
		}
		colors := make(map[[2]int]bool)
		for i, group := range groupsOf([]*load.Result{r, r, r}) {
			for _, k := range group.kinds {
				colors[[2]int{i, k.ink % SeriesInks}] = true
			}
		}
		if len(colors) != 3*ops {
			t.Errorf("%d series have %d pairs of chart and color", 3*ops, len(colors))
		}
	}
}
