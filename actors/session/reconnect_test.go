package session

import "testing"

func TestReconnectsNeedALoginWithinOneTimeout(t *testing.T) {
	const timeout, first = 10_000, 9_999
	for _, c := range []struct {
		after                  int64
		login, postponed, want bool
	}{
		{after: timeout, want: true},
		{after: timeout + 1},
		{after: timeout + 1, login: true, want: true},
		{after: timeout + maxPostponedMs, postponed: true, want: true},
		{after: timeout + maxPostponedMs + 1, postponed: true},
	} {
		w := NewWheel(2000, 0)
		w.Open(1, timeout, 0)
		for _, now := range []int64{first, first + timeout/2} {
			if !w.mayReconnect(1, now, false) {
				t.Fatalf("the reconnect at %d is refused", now)
			}
			w.Open(1, timeout, now)
		}
		if c.login {
			w.Touch(1, first+timeout/2) // this does not move the deadline
		}
		if got := w.mayReconnect(1, first+c.after, c.postponed); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
