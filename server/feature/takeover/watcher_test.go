package takeover

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/server/members"
)

func TestWatcherFollowsTheClockAndSurvivesPanics(t *testing.T) {
	clock, steps := actortest.NewClock(), actortest.NewSteps()
	rt := engine.NewRuntime(engine.World{Clock: clock, Dispatchers: steps})
	calls := members.New(members.Options{})
	defer calls.Close()
	s := newService(Options{Members: calls, Runtime: rt, Status: func() cluster.Status { panic("injected") }})
	defer s.Close()
	clock.Advance(3*watchInterval, func() { steps.Settle() })
	if rt.Panics() != 3 {
		t.Errorf("%d panics in three rounds", rt.Panics())
	}
}
