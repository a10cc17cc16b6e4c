//go:build unix

package load_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
)

// When the server pauses, the latency of requests that became due during the pause includes the delay, even though they could not be
// sent.
func TestOpenLoopCountsTheWaitForASlowServer(t *testing.T) {
	t.Parallel()
	const pause = 300 * time.Millisecond
	f := benchtest.StartFake(t, nil)
	cfg := configFor(f)
	if err := scenario.Prepare(context.Background(), cfg); err != nil {
		t.Fatal(err)
	}
	release := time.NewTimer(time.Hour)
	first := true
	f.Mu.Lock()
	f.Spoil = func(_ int, op int32, b []byte) []byte {
		if first && op == wire.OpGet.Code() {
			first = false
			release.Reset(pause)
			<-release.C
		}
		return b
	}
	f.Mu.Unlock()
	cfg.SkipPrepare, cfg.Rate, cfg.Window, cfg.Sessions, cfg.Requests = true, 1000, 1, 1, 300
	r := benchtest.Run(t, cfg, scenario.Read())
	// In a closed loop only one of the 300 replies would be late. In this open loop, every request that is due during the pause is late,
	// on average by half the length of the pause.
	if got := r.Of(wire.OpGet); r.Err() != nil || got.P50US < 50_000 {
		t.Errorf("median %v us, want more than 50,000; %v", got.P50US, r.Err())
	}
}

// With an automatic window, requests are sent on schedule although the server withholds every reply, but only up to a bound.
func TestAutoWindowAgainstAStalledServer(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	f := benchtest.StartFake(t, func(_ int, _ int32, b []byte) []byte { <-release; return b })
	defer close(release)
	cfg := configFor(f)
	cfg.Sessions, cfg.Window, cfg.AutoWindow, cfg.Rate, cfg.SkipPrepare = 1, 1, true, 1e7, true
	cfg.Requests = 1e6
	r := runUntilTimeout(t, cfg)
	if r.Lost <= 1 || r.Lost > int64(r.Window) || r.RateErr() == nil {
		t.Errorf("%d requests were outstanding with a window of %d; error %v", r.Lost, r.Window, r.RateErr())
	}
}

func TestLateStartIsReported(t *testing.T) {
	t.Parallel()
	cfg := benchtest.StartFake(t, nil).Config()
	cfg.Requests, cfg.Warmup, cfg.StartAt = 10, time.Hour, time.Now().Add(-time.Minute)
	r := benchtest.Run(t, cfg, scenario.Read())
	if r.Origins[0].LateSeconds < 60 || !strings.Contains(r.Notes(), "s late") {
		t.Errorf("origin %+v, notes %q", r.Origins, r.Notes())
	}
}
