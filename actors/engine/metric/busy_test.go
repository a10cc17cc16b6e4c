package metric

import "testing"

// Short and long turns alternate, and most mailboxes have only a few turns. Sampling must not be biased toward either length.
func TestBusyTimeIsNearTheTruth(t *testing.T) {
	now := int64(1)
	clock := func() int64 { return now }
	for _, turns := range []int{1, 2, 50, 10_000} {
		kind := new(BusyTimes).Of("prep", LoopStages, nil, false, clock)
		start := now
		for done := 0; done < 200_000; done += turns {
			m := BusyMeter{Kind: kind}
			for turn := range turns {
				began := m.Begin()
				now += 1 + 9*int64(turn%2)
				kind.Ended(began)
			}
		}
		if truth, got := now-start, kind.Load(); got < truth*95/100 || got > truth*105/100 {
			t.Errorf("%d turns a mailbox: %d us by samples, and %d in truth", turns, got, truth)
		}
	}
}
