package connection

import "testing"

// In each case, the touch at 0 is confirmed, and those at 1000 and 2000 are not yet.
func TestSessionLease(t *testing.T) {
	const timeout, lastTouch = 12_000, 2000
	for name, c := range map[string]struct {
		event                func(*sessionLease)
		ends, renews, closes int64 // 0 if that never happens
	}{
		"no confirmation":              {func(*sessionLease) {}, 12_000, 6000, 9000},
		"heartbeats confirm one touch": {func(l *sessionLease) { l.heartbeats(1500, 1700, 1700) }, 13_000, 7000, 10_000},
		"a touch at the same time":     {func(l *sessionLease) { l.heartbeats(2000, 2200, 2200) }, 13_000, 7000, 10_000},
		"heartbeats confirm both":      {func(l *sessionLease) { l.heartbeats(2001, 2200, 2200) }, 14_000, 0, 0},
		"a recent contact":             {func(l *sessionLease) { l.heartbeats(0, 4000, 4000) }, 12_000, 6000, 11_000},
		"heartbeats after the end":     {func(l *sessionLease) { l.heartbeats(2001, 12_000, 12_000) }, 12_000, 6000, 9000},
		"a renewal after the end":      {func(l *sessionLease) { l.renewed(2000, 12_000) }, 14_000, 0, 0},
		"a renewal without a quorum":   {func(l *sessionLease) { l.renewed(0, 8000) }, 12_000, 6000, 9000},
	} {
		l := &sessionLease{timeout: timeout}
		l.touched(1000, 1000)
		l.touched(lastTouch, lastTouch)
		c.event(l)
		if !l.lasts(c.ends-1) || l.lasts(c.ends) {
			t.Errorf("%s: the lease ends at %d, want %d", name, l.confirmedAt+timeout, c.ends)
		}
		first := map[leaseAction]int64{}
		for now, waitMs := int64(lastTouch), int64(1); waitMs > 0; now += waitMs {
			var action leaseAction
			action, waitMs = l.check(lastTouch, now)
			if first[action] == 0 {
				first[action] = now
			}
		}
		if first[leaseRenew] != c.renews || first[leaseClose] != c.closes {
			t.Errorf("%s: renews at %d and closes at %d, want %d and %d", name, first[leaseRenew], first[leaseClose], c.renews, c.closes)
		}
	}
}

func TestUnreportedTouchesAreLimited(t *testing.T) {
	l := &sessionLease{timeout: 10}
	for at := range int64(100) {
		l.touched(at, at)
	}
	if n := len(l.unreported); n != 11 || l.unreported[n-1].at != 99 {
		t.Errorf("the lease keeps %v", l.unreported)
	}
}

func TestHeartbeatsRestoreALeaseIfTheLeaderGrantsNoRenewals(t *testing.T) {
	l := &sessionLease{timeout: 10, noRenewals: true}
	l.touched(20, 20)
	l.heartbeats(21, 21, 21)
	if !l.lasts(29) || l.lasts(30) {
		t.Errorf("the lease is %+v", l)
	}
}
