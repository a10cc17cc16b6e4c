package engine

import (
	"slices"
	"testing"
	"time"
)

// newBrief returns a briefDispatcher whose loops stop when the test ends.
func newBrief(t *testing.T) *briefDispatcher {
	d := &briefDispatcher{shared: newPlainLoop(), own: newPlainLoop(), busy: func() bool { return false }}
	t.Cleanup(func() {
		for _, l := range []*Loop{d.shared, d.own} {
			l.Stop()
			<-l.Done()
		}
	})
	return d
}

func TestABriefTurnComesBehindAllOtherWork(t *testing.T) {
	d := newBrief(t)
	var order []string
	done := make(chan struct{})
	d.shared.Schedule(func() {
		d.Schedule(func() { order = append(order, "brief"); close(done) })
		d.shared.Schedule(func() {
			order = append(order, "next")
			d.shared.Schedule(func() { order = append(order, "what follows from it") })
		})
	})
	<-done
	if want := []string{"next", "what follows from it", "brief"}; !slices.Equal(order, want) {
		t.Errorf("the turns came in the order %q, want %q", order, want)
	}
}

func TestLongTurnsHaveALoopOfTheirOwn(t *testing.T) {
	d := newBrief(t)
	d.average.Store(int64(time.Second))
	done := make(chan struct{})
	d.shared.Schedule(func() {
		d.Schedule(func() { close(done) })
		<-done // the turn must not wait for the shared loop
	})
	<-done
}
