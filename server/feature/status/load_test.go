package status

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
)

// TestLoadIsOfTheLastSeconds checks that slow requests before the window do not affect the result.
func TestLoadIsOfTheLastSeconds(t *testing.T) {
	const second = int64(1e6)
	m := &engine.Metrics{}
	l := newLoad(m, 0)
	m.UpdateLatency.Observe(900_000, 1000)
	l.mark(10 * second)
	l.mark(20 * second)
	m.UpdateLatency.Observe(2000, 50)
	got := l.last(25 * second) // since the tenth second
	if w := got.Writes; got.OverSeconds != 15 || w.PerSecond < 3.3 || w.PerSecond > 3.4 || *w.AverageMillis != 2 || *w.P99Millis > 2.1 {
		t.Errorf("got %+v, writes %+v", got, w)
	}
	if got.Reads.P99Millis != nil {
		t.Errorf("nothing was read: %+v", got.Reads)
	}
}
