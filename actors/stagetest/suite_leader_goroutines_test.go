package stagetest

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

// The simulated clock must not overtake a follower's stage that needs real time, as any goroutine does on a busy machine.
func TestAPartitionWaitsForTheFollowersStages(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	isLate := func(i custom.Item) bool { // This node is written while the leader's stage is paused.
		return i.Op() == messages.OpSetData && strings.HasSuffix(i.Path(), "-node4")
	}
	var delayed atomic.Bool
	slow := custom.Spec{ID: "slow", Place: custom.AfterCommit, Actor: func(env *custom.Env) (actor.Actor, error) {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			batch, ok := ctx.Message().(*custom.Batch)
			switch {
			case ok && slices.ContainsFunc(batch.Items, isLate):
				delayed.Store(true)
				time.AfterFunc(goroutineTimeout/3, func() { env.Release(batch.Items...) })
			case ok:
				env.Release(batch.Items...)
			}
		}), nil
	}}
	if err := runCheck(check{run: (*checked).leaderPartition}, Options{}, slow); err != nil {
		t.Error(err)
	}
	if !delayed.Load() {
		t.Error("the stage delayed no write")
	}
}
