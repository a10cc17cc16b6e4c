package status

import (
	"slices"
	"time"
)

// maxClockDifference is how far a member's clock may be from the others. It is well above the error of the measurement, callTimeout.
const maxClockDifference = 10 * time.Second

// clocks adds a finding for each member whose clock differs from the median of all clocks. An even number of clocks has two medians, and
// the more distant one counts, because either half may be wrong.
func (a *assessment) clocks() {
	var offsets []time.Duration
	for _, m := range a.Members {
		if m.Facts != nil && m.Facts.clockOffset != nil {
			offsets = append(offsets, *m.Facts.clockOffset)
		}
	}
	slices.Sort(offsets)
	for _, m := range a.Members {
		if m.Facts == nil || m.Facts.clockOffset == nil {
			continue
		}
		difference, direction := *m.Facts.clockOffset-offsets[(len(offsets)-1)/2], "ahead of"
		if difference <= 0 {
			difference = *m.Facts.clockOffset - offsets[len(offsets)/2]
		}
		if difference < 0 {
			direction = "behind"
		}
		if difference.Abs() > maxClockDifference {
			a.find(clocksDiffer, Degraded, m.ID, "the clock of %s is %s %s the other members, which affects backups, TTL nodes "+
				"and certificates", m.name(), Span(difference.Abs()), direction)
		}
	}
}
