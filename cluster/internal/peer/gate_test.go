package peer

import (
	"testing"
	"time"
)

func TestHowLongAConnectionWaitsForALeader(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		limit, silent, timeout time.Duration
		quorum                 bool
		want                   time.Duration
	}{
		"the setting":                       {5 * s, 0, 40 * s, false, 5 * s},
		"half the timeout":                  {5 * s, 0, 4 * s, true, 2 * s},
		"counted from the last contact":     {5 * s, 10 * s, 24 * s, false, 2 * s},
		"no safe time, and cut off":         {5 * s, 10 * s, 12 * s, false, 0},
		"no safe time, but a hung leader":   {5 * s, 10 * s, 12 * s, true, s},
		"the same with a very short one":    {5 * s, s, 2 * s, true, s / 2},
		"the setting also limits the grace": {s / 10, 10 * s, 12 * s, true, s / 10},
	} {
		var waited time.Duration
		for more := time.Duration(1); more > 0; waited += more {
			more = HoldLimits{c.limit, c.silent}.Remaining(c.timeout, waited, func() bool { return c.quorum })
		}
		if waited != c.want {
			t.Errorf("%s: %v, want %v", name, waited, c.want)
		}
	}
}
