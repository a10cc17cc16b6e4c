//go:build full && unix

package grow

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
)

// A warm-up must leave neither nodes nor watches that change the measured work.
func TestWarmupIsNotMeasured(t *testing.T) {
	t.Parallel()
	cfg := smallGrowth(t, map[string]int{"znodes": 1000, "watches": 1000})
	cfg.Warmup = 5 * time.Millisecond
	g, err := Run(t.Context(), cfg)
	if err != nil || g.Verdict != load.VerdictPassed || g.FirstWarmupSeconds != 0.1 || g.Commits["Troupe"] == "" {
		t.Fatalf("%v, %+v", err, g)
	}
	for _, p := range g.Points {
		if (p.Metric == "create" || p.Metric == "watches left") && p.Result.Answers != 1000 {
			t.Errorf("%s: %d replies, want 1000", p.Metric, p.Result.Answers)
		}
	}
}
