package zab

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// The scenario preference_backoff has the first steps; this test covers the hours after them.
func TestPreferBackoffHasAMaximumAndIsForgotten(t *testing.T) {
	var b preferBackoff
	var minutes []int64
	for _, late := range []int64{0, 0, 0, 0, 0, 0, 0, maxPreferBackoffMs, maxPreferBackoffMs + 1} {
		b.attempted(b.until + late)
		minutes = append(minutes, b.ms/60_000)
	}
	if want := []int64{2, 4, 8, 16, 32, 64, 64, 64, 2}; !slices.Equal(minutes, want) {
		t.Errorf("the backoffs are %v minutes, want %v", minutes, want)
	}
}

func TestPreferBackoffOutlivesTheTerm(t *testing.T) {
	env := &Environment{Runtime: engine.NewRuntime(engine.World{Clock: actortest.NewClock()}), Status: noStatus{}, Limits: testLimits}
	lead := func() *preferBackoff {
		a := &leaderActor{env: env, start: LeaderStart{Members: leaderMembers(t, membership(0, 1, 2, 3), messages.Membership{})}}
		a.begin(&manualContext{}, 0)
		return &a.core.preference.backoffs[2]
	}
	lead().attempted(0)
	if b := lead(); b.until != minPreferBackoffMs {
		t.Errorf("the next term starts with the backoff %+v", *b)
	}
}
