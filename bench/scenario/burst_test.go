//go:build full && unix

package scenario

import (
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/wire"
)

func TestBurstTimesTheFirstAnswerOfEach(t *testing.T) {
	cfg := benchtest.StartFake(t, nil).Config()
	cfg.Sessions, cfg.Window, cfg.Requests = 3, 7, 700
	r := benchtest.Run(t, cfg, Burst())
	gets, first := r.Of(wire.OpGet), r.Of(wire.OpFirst)
	// The measurement may start and end in the middle of each session's burst.
	if r.Err() != nil || first.Count < 1 || gets.Count < 7*(first.Count-3) || gets.Count > 7*(first.Count+3) {
		t.Errorf("%d gets, %d first answers; %v %+v", gets.Count, first.Count, r.Err(), r.Messages)
	}
	if r.Main().Op != wire.OpFirst.String() {
		t.Errorf("it is about %q", r.Main().Op)
	}
}
