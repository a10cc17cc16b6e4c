//go:build full && unix

package subject

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestFirstReadWaitsForTheKey(t *testing.T) {
	refusals := 0
	f := benchtest.StartFake(t, func(_ int, op int32, b []byte) []byte {
		if op == wire.OpGet.Code() && refusals < 3 {
			refusals++
			return nil
		}
		return b
	})
	cfg := f.Config()
	if err := scenario.Prepare(context.Background(), cfg); err != nil {
		t.Fatal(err)
	}
	if _, err := FirstRead(context.Background(), cfg, 299, time.Minute); err != nil || refusals != 3 {
		t.Errorf("%v after %d refusals", err, refusals)
	}
	servertest.RetrySlower(t, 100*time.Millisecond, func(limit time.Duration) error {
		stalls := servertest.NewStallMeter(t, limit/4)
		_, err := FirstRead(context.Background(), cfg, 300, limit)
		if err == nil {
			t.Fatal("a key that does not exist was read")
		}
		if !strings.Contains(err.Error(), "NoNode") {
			return stalls.Excuse(err)
		}
		return nil
	})
}
