package page

import (
	"fmt"
	"math"
	"strings"
	"testing"
)

func TestSpanLabelsDoNotOverlap(t *testing.T) {
	for _, count := range []int{1, 8, 100} {
		d := &Lines{Title: "phases", Y: Axis{Label: "replies per second"}}
		for i := range count {
			d.Spans = append(d.Spans, Span{Name: fmt.Sprint("phase number ", i), From: float64(i * i), To: float64((i + 1) * (i + 1))})
		}
		check(t, fmt.Sprint(count, " spans"), d)
		if got := strings.Count(SVG(d), "phase number"); got < min(count, maxSpanRows) {
			t.Errorf("%d of %d spans have a label", got, count)
		}
	}
}

func TestMissingValueLeavesAGap(t *testing.T) {
	text := SVG(&Lines{Series: []Series{{X: []float64{1, 2, 3, 4, 5}, Y: []float64{1, 1, math.NaN(), 1, 1}}}})
	if got := strings.Count(text, fmt.Sprintf(`<polyline class="s%d"`, InkSeries)); got != 2 {
		t.Errorf("got %d lines, want 2", got)
	}
}

func TestSeriesLookDifferent(t *testing.T) {
	seen := make(map[string]bool)
	for ink := range 70 {
		seen[SVG(&Lines{Series: []Series{{X: []float64{1}, Y: []float64{1}, Ink: ink}}})] = true
	}
	if len(seen) != 70 {
		t.Errorf("70 series have %d styles", len(seen))
	}
}
