package cluster

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
)

func TestQueuesForLearnersFollowTheWritesInFlight(t *testing.T) {
	for inFlight, want := range map[int]int{0: 256 << 20, 8 << 20: 32 << 20, 1 << 30: 256 << 20} {
		m := member{Options: Options{Actors: &stage.Options{Prep: stage.PrepOptions{MaxUnapplied: inFlight}}}}
		if queued, held := m.learnerLinks().OutputLimit, m.environment().Limits.HeldBytes; queued != want || held != want/2 {
			t.Errorf("%d bytes in flight: the link takes %d and a synchronization %d, want %d and half of that", inFlight, queued, held, want)
		}
	}
}
