//go:build unix

package findrate

import "math"

const (
	// growth is the factor between rates until one has met the goal and another has missed it.
	growth = 4
	// precision is the ratio between those two rates at which the search ends.
	precision = 1.05
	// agreement is the number of steps that must agree to reject a rate or to confirm the result.
	agreement = 2
)

// search chooses the rates between lowest and highest.
type search struct {
	first, lowest, highest float64
}

// tally counts the steps at one rate.
type tally struct{ met, missed int }

func tallies(steps []Step) map[float64]tally {
	all := make(map[float64]tally)
	for _, s := range steps {
		t := all[s.Rate]
		if s.Met {
			t.met++
		} else {
			t.missed++
		}
		all[s.Rate] = t
	}
	return all
}

// bounds returns the lowest rejected rate and the highest lower rate that has met the goal. Each is 0 if there is none.
func bounds(steps []Step) (best, rejected float64) {
	all := tallies(steps)
	for rate, t := range all {
		if t.missed >= agreement && (rejected == 0 || rate < rejected) {
			rejected = rate
		}
	}
	for rate, t := range all {
		if t.met > 0 && (rejected == 0 || rate < rejected) {
			best = max(best, rate)
		}
	}
	return best, rejected
}

// next returns the rate of the next step, or false if the search is complete. No rate is tried more than three times.
func (s search) next(steps []Step) (rate float64, ok bool) {
	if len(steps) == 0 {
		return min(max(s.first, s.lowest), s.highest), true
	}
	all := tallies(steps)
	if last := steps[len(steps)-1]; !last.Met && all[last.Rate].missed < agreement {
		return last.Rate, true
	}
	best, rejected := bounds(steps)
	switch {
	case best == 0:
		return max(s.lowest, round(rejected/growth)), rejected > s.lowest
	case rejected == 0 && best < s.highest:
		return min(s.highest, round(best*growth)), true
	case rejected > best*precision:
		return round(math.Sqrt(best * rejected)), true
	}
	return best, all[best].met < agreement
}

// round rounds to three significant digits, which is finer than precision.
func round(rate float64) float64 {
	scale := math.Pow(10, math.Floor(math.Log10(rate))-2)
	if scale < 1 {
		return math.Round(rate/scale) / math.Round(1/scale)
	}
	return math.Round(rate/scale) * scale
}
