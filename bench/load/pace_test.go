//go:build unix

package load_test

import (
	"context"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/benchtest"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
)

// When the server pauses, the latency of requests that became due during the pause includes the delay, even though they could not be
// sent.
func TestOpenLoopCountsTheWaitForASlowServer(t *testing.T) {
	const pause = 300 * time.Millisecond
	f := benchtest.StartFake(t, nil)
	cfg := f.Config()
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
