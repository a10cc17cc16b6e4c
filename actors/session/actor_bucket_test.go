package session

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

func TestTrackerEndsTheSessionsThatItsBucketReports(t *testing.T) {
	clock, steps, options := actortest.NewClock(), actortest.NewSteps(), stage.DefaultOptions()
	rt := engine.NewRuntime(engine.World{Clock: clock, Dispatchers: steps, Fatal: func(err error) { t.Error(err) }})
	reports, closes := 0, 0
	prep := actortest.Hearer(func(msg any) { closes += len(msg.(*messages.Requests).Items) }).At(rt.System, "prep")
	inner := NewTracker(&stage.Env{
		Runtime: rt, Links: stage.Links{Writes: prep}, Options: &options, Role: stage.RoleLeader, Tree: tree.NewShared(tree.New()),
	})
	tracker := rt.System.Root.Spawn(rt.SharedProps("sessions", func() actor.Actor {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(expired); ok {
				reports++
			}
			inner.Receive(ctx)
		})
	}))
	rt.System.Root.Send(tracker, &messages.SessionOpened{Session: 1, Timeout: 10_000})
	steps.Settle()
	clock.Advance(time.Minute, func() { steps.Settle() })
	if reports != 1 || closes != 1 {
		t.Fatalf("the tracker received %d reports and prep %d requests, want one each", reports, closes)
	}

	// A report can arrive after a restart of the tracker, which has given the session a new timeout.
	rt.System.Root.Send(tracker, &messages.SessionOpened{Session: 2, Timeout: 10_000})
	rt.System.Root.Send(tracker, expired{sessions: []messages.SessionID{2}})
	steps.Settle()
	if closes != 1 {
		t.Error("an outdated report has ended a live session")
	}
}
