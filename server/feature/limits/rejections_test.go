package limits

import (
	"testing"
	"time"
)

func TestVerdict(t *testing.T) {
	const none, note, degraded = "none", "note", "degraded"
	for _, c := range []struct {
		name             string
		used, limit      int64
		rejectedBy       string
		age              time.Duration // of the last rejection
		leader, follower string
	}{
		{"full, while another quota rejects", 100, 100, "/apps/blue", 0, note, none},
		{"just rejected", 100, 100, "/apps/red", 0, degraded, degraded},
		{"almost a minute later", 100, 100, "/apps/red", time.Minute - 1, degraded, degraded},
		{"a minute later", 100, 100, "/apps/red", time.Minute, note, none},
		{"the next value does not fit", 90, 100, "/apps/red", 0, degraded, degraded},
		{"the next large value does not fit", 51, 100, "/apps/red", 0, degraded, degraded},
		{"no value fits", 0, 0, "/apps/red", 0, degraded, degraded},
		{"raised", 100, 200, "/apps/red", 0, none, none},
	} {
		var now time.Duration
		r := newRejections(func() time.Duration { return now })
		r.add("/deleted")
		for range 2 {
			now += 40 * time.Second
			r.add(c.rejectedBy)
		}
		if len(r.last) != 1 {
			t.Errorf("%s: old rejections are kept: %v", c.name, r.last)
		}
		now += c.age
		for leads, want := range map[bool]string{true: c.leader, false: c.follower} {
			got := none
			for _, f := range r.findings([]QuotaUsage{{"/apps/red", "bytes", c.used, c.limit}, {"/apps/blue", "bytes", 0, 100}}, leads) {
				got = map[bool]string{false: note, true: degraded}[f.Degraded]
			}
			if got != want {
				t.Errorf("%s, leader %t: %s, want %s", c.name, leads, got, want)
			}
		}
	}
}
