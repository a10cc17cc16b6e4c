package zab

import (
	"fmt"
	"testing"
)

func TestTally(t *testing.T) {
	var got Tally
	for _, v := range []int64{7, 3, 9, 5} {
		got.Add(v)
	}
	if want := (Tally{Count: 4, Last: 5, Min: 3, Max: 9, Sum: 24}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// Operators' scripts match these names, which are ZooKeeper's.
func TestPhaseNames(t *testing.T) {
	got := fmt.Sprint(PhaseElection, PhaseDiscovery, PhaseSynchronization, PhaseBroadcast, PhaseBroadcast+1)
	if want := "election discovery synchronization broadcast unknown"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
