package summary

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
)

func latencyOf(t *testing.T, op string, count int64, each time.Duration) figure.Latency {
	t.Helper()
	h := figure.NewHistogram()
	if err := h.RecordValues(int64(each), count); err != nil {
		t.Fatal(err)
	}
	return figure.Summarise(op, h)
}

func TestPercentilesNeedEnoughSamples(t *testing.T) {
	for count, want := range map[int64]string{
		0: "- - - - -", 1: "x - - - x", 9: "x - - - x", 10: "x x - - x", 99: "x x - - x", 100: "x x x - x", 999: "x x x - x", 1000: "x x x x x",
	} {
		cells := Percentiles(figure.Latency{Count: count, MaxUS: 1}, func(float64) string { return "x" }, 50, 90, 99, 99.9, 100)
		if got := strings.Join(cells, " "); got != want {
			t.Errorf("%d samples: got %q, want %q", count, got, want)
		}
	}
}

func TestTotalRow(t *testing.T) {
	get, set := latencyOf(t, "get", 90, time.Millisecond), latencyOf(t, "set", 10, 20*time.Millisecond)
	event := latencyOf(t, "event", 500, time.Second)
	oldSet := set
	oldSet.Histogram = ""
	for want, rows := range map[string][]figure.Latency{
		"total 1.00 ms 20.0 ms":         {get, set},
		"total replies 1.00 ms 20.0 ms": {get, set, event, latencyOf(t, "reconnect", 3, time.Second), latencyOf(t, "expire", 2, time.Second)},
		"total - -":                     {get, oldSet},
	} {
		total := Rows(rows, 100)[len(rows)]
		if got := total.Op + " " + strings.Join(Percentiles(total, figure.US, 50, 100), " "); got != want || total.Count != 100 {
			t.Errorf("got %q with the count %d, want %q and 100", got, total.Count, want)
		}
	}
}
