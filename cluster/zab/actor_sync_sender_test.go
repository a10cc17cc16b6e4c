package zab

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

func TestLeaderWithLittleMemorySendsFewerPartsAhead(t *testing.T) {
	history := slices.Repeat([]messages.Proposal{{Encoded: make([]byte, partBytes)}}, 2*partsAhead)
	for windowBytes, want := range map[int64]int{1: 2, 6 << 20: 3, 64 << 20: partsAhead} {
		env := &Environment{Runtime: engine.NewRuntime(engine.World{Clock: actortest.NewClock()}), Limits: Limits{WindowBytes: windowBytes}}
		sender := &manualContext{actor: &syncSenderActor{
			env: env, begin: &BeginSync{Window: history}, todo: SyncPlan{Step: SendWindow}, credits: partsAhead,
		}}
		sender.deliver(&SyncSlot{})
		if len(sender.sent) != want {
			t.Errorf("window of %d bytes: sent %d parts, want %d", windowBytes, len(sender.sent), want)
		}
		sender.deliver(&messages.SnapCredit{})
		if len(sender.sent) != want+1 {
			t.Errorf("window of %d bytes: sent %d parts after one was acknowledged, want %d", windowBytes, len(sender.sent), want+1)
		}
	}
}
