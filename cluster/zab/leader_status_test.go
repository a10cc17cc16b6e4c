package zab

import (
	"fmt"
	"testing"
)

func TestTally(t *testing.T) {
	for want, values := range map[Tally][]int64{
		{Count: 4, Last: 5, Min: 3, Max: 9, Sum: 24}:    {7, 3, 9, 5},
		{Count: 1, Last: -2, Min: -2, Max: -2, Sum: -2}: {-2},
	} {
		var got Tally
		for _, v := range values {
			got.Add(v)
		}
		if got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

// Operators' scripts match these names, which are ZooKeeper's.
func TestPhaseNames(t *testing.T) {
	got := fmt.Sprint(PhaseElection, PhaseDiscovery, PhaseSynchronization, PhaseBroadcast, PhaseBroadcast+1)
	if want := "election discovery synchronization broadcast unknown"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
