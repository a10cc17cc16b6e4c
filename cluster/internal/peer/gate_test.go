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
			more = HoldLimits{Limit: c.limit, Silent: c.silent}.Remaining(c.timeout, waited, func() bool { return c.quorum })
		}
		if waited != c.want {
			t.Errorf("%s: %v, want %v", name, waited, c.want)
		}
	}
}

func TestHowLongAHandshakeWaitsForALeader(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		timeout, waited, unanswered time.Duration
		members                     int
		quorum                      bool
		want                        time.Duration
	}{
		"a second":                          {30 * s, 2 * s, 0, 3, true, s},
		"cut off":                           {30 * s, 0, 0, 3, false, 0},
		"half of the host's share":          {4 * s, 0, 0, 5, true, 4 * s / 10},
		"at least three hosts":              {3 * s, 0, 0, 2, true, s / 2},
		"in flight when the leader failed":  {30 * s, 0, 2 * s, 3, true, s},
		"the share counts from the request": {9 * s, 0, s, 3, true, s / 2},
		"the setting":                       {30 * s, 5*s - s/10, 0, 3, true, s / 10},
	} {
		var held time.Duration
		for more := time.Duration(1); more > 0; held += more {
			more = HoldLimits{Limit: 5 * s}.Handshake(c.timeout, c.waited+held, c.unanswered+held, c.members, func() bool { return c.quorum })
		}
		if held != c.want {
			t.Errorf("%s: %v, want %v", name, held, c.want)
		}
	}
}
