package rebalance

import "testing"

func TestWhichNewSessionCountsAsAReturn(t *testing.T) {
	names := []string{"ip:10.0.0.5", "sasl:web"}
	for name, c := range map[string]struct {
		old    conn
		rounds int
		want   bool
	}{
		"a lasting session": {conn{Names: names}, 2, true},
		"a short job":       {conn{Names: names}, 1, false},
		"an owner":          {conn{Names: names, Owner: true}, 2, false},
		"another user":      {conn{Names: names[:1]}, 2, false},
		"another timeout":   {conn{Names: names, Timeout: 1}, 2, false},
		"an unknown client": {conn{}, 2, false},
	} {
		if got := (conn{Names: names}).mayReplace(c.old, c.rounds); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
