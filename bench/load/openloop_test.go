//go:build unix

package load

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/figure"
)

func TestOpenWindow(t *testing.T) {
	fewKeys := Scenario{MaxWindow: func(Config) int { return 2 }}
	for _, c := range []struct {
		name         string
		rate         float64
		window, size int // a window of 0 is automatic
		scenario     Scenario
		want         int
		limit        string
	}{
		{"one second of requests", 8000, 0, 100, Scenario{}, 1000, LimitServer},
		{"bounded by requests", RateMax, 0, 100, Scenario{}, 2048, LimitServer},
		{"bounded by bytes", RateMax, 0, 1 << 20, Scenario{}, 8, LimitServer},
		{"bounded by keys", 8000, 0, 100, fewKeys, 2, LimitKeys},
		{"explicit and small", 8000, 1, 100, Scenario{}, 1, LimitWindow},
		{"explicit and ample", 8000, 512, 100, Scenario{}, 512, LimitServer},
	} {
		cfg := DefaultConfig()
		cfg.Rate, cfg.Window, cfg.AutoWindow, cfg.Keys.ValueBytes = c.rate, max(1, c.window), c.window == 0, c.size
		if window, limit := openWindow(cfg, c.scenario); window != c.want || limit != c.limit {
			t.Errorf("%s: got %d, %s; want %d, %s", c.name, window, limit, c.want, c.limit)
		}
	}
}

func TestShortRunMustSendMostOperations(t *testing.T) {
	totals := paceTotals{rate: 1e6, seconds: 0.05, growth: 49_000, unsent: 49_000, blocked: 0.04, windowLimit: LimitWindow}
	if got := totals.limit(); got != LimitWindow {
		t.Errorf("got limit %q, want %q", got, LimitWindow)
	}
}

func TestMissedRateNamesItsLimit(t *testing.T) {
	for _, c := range []struct {
		name   string
		totals paceTotals
		note   string
	}{
		{"short backlog", paceTotals{growth: 300, unsent: 300, blocked: 1}, ""},
		{"full windows", paceTotals{growth: 5000, unsent: 5000, blocked: 9}, "raise -w"},
		{"sent but unanswered", paceTotals{growth: 900}, "the server could not"},
		{"saturated generator", paceTotals{growth: 5000, unsent: 4000, busy: 0.99, blocked: 0.1}, "generator was the limit"},
		{"paused generator", paceTotals{growth: 2000, unsent: 2000, busy: 0.3}, "generator was the limit"},
	} {
		c.totals.rate, c.totals.seconds, c.totals.windowLimit = 1000, 10, LimitWindow
		r := Result{Rate: 1000, OpenLoop: &OpenLoop{LimitedBy: c.totals.limit()}}
		if (r.RateErr() == nil) != (c.note == "") || !strings.Contains(r.Notes(), c.note) {
			t.Errorf("%s: error %v, notes %q", c.name, r.RateErr(), r.Notes())
		}
	}
}

func TestSlowRoundTripDoesNotExcuseUnsentOperations(t *testing.T) {
	res := &Result{Rate: 1000, Latency: []figure.Latency{{MinUS: 40_000}}}
	for unsent, want := range map[int64]int64{0: 10, 48: 48} {
		if res.Unsent = unsent; growthFromEmpty(50, res) != want {
			t.Errorf("with %d unsent operations, the growth is %d, want %d", unsent, growthFromEmpty(50, res), want)
		}
	}
}
