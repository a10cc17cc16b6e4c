package page

import "testing"

func TestLastPercentileTickIsAtItsValue(t *testing.T) {
	for high, want := range map[float64]string{50: "90%", 99: "99%", 99.5: "99.9%", 99.99: "99.99%"} {
		r := newRuler(Axis{Scale: Nines}, []float64{0, high}, 0, 600, ticksWanted)
		last := r.ticks[len(r.ticks)-1]
		if gap := r.place(last) - r.place(high); Percent(last) != want || (gap < 1) != (Percent(high) == want) {
			t.Errorf("p%v is %v points before the tick %v", high, gap, last)
		}
	}
}
