package engine

import "testing"

func TestLastFsync(t *testing.T) {
	var l LastFsync
	expiry := fsyncExpiry.Microseconds()
	expect := func(when string, now, want int64) {
		t.Helper()
		if got := l.Longest(now); got != want {
			t.Errorf("%s: %d, want %d", when, got, want)
		}
	}
	l.Wrote(4000, 0)
	l.Probed(1, 10)
	expect("after a fast probe", 10, 4000)
	expect("after the write has expired", expiry, 1)
	expect("after the probes have stopped", expiry+10, 0)
	l.Probed(5000, 2*expiry)
	expect("after a slow probe", 2*expiry, 5000)
	l.Wrote(2, 2*expiry)
	expect("after a fast write", 2*expiry, 2)
}
