package prep

import (
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// manualClock advances only when the test sets it.
type manualClock struct{ ms int64 }

func (c *manualClock) WallMs() int64                            { return c.ms }
func (c *manualClock) MonoUs() int64                            { return c.ms * 1000 }
func (c *manualClock) After(time.Duration, func()) engine.Timer { return nil }

// silentContext discards the messages that an actor sends.
type silentContext struct{ actor.Context }

func (silentContext) Send(*actor.PID, any) {}

// A lost member that follows again is readmitted. A rejected reconfiguration is not retried on every write, and lines of the mark that
// name no server are skipped.
func TestReadmission(t *testing.T) {
	t.Run("plain", func(t *testing.T) {
		testReadmission(t, func(a *prepActor, m *messages.Applied) { a.handle(silentContext{}, m) })
	})
	t.Run("with a stage at BeforeProposal", func(t *testing.T) {
		testReadmission(t, func(a *prepActor, m *messages.Applied) {
			(&speculatingActor{prepActor: a, waiting: []any{m}}).step(silentContext{})
		})
	})
}

func testReadmission(t *testing.T, deliver func(*prepActor, *messages.Applied)) {
	mark := messages.RecoveryMark{Epoch: 131072, Survivors: []int{1}, Lost: []string{"", "version=5", "bogus", deskJoiner}}
	data := tree.New()
	txn := &messages.CreateTxn{Path: messages.RecoveryPath, Data: mark.Encode(), ACL: messages.WorldACL(messages.PermRead), ParentCreates: 1}
	if err := data.Apply(&messages.TxnHeader{Zxid: 1}, txn, &tree.Result{}); err != nil {
		t.Fatal(err)
	}
	members, err := messages.ParseMembership(deskMembers)
	if err != nil {
		t.Fatal(err)
	}
	members.Version = messages.MakeZxid(131072, 1)
	clock, quorum, tries := &manualClock{ms: 5}, false, 0
	rt := &engine.Runtime{World: engine.World{Clock: clock}, Metrics: &engine.Metrics{}}
	a := newPrepActor(&stage.Env{
		Runtime: rt, Options: &stage.Options{}, Auth: actortest.Auth(t),
		Tree: tree.NewShared(data), Role: stage.RoleLeader, Epoch: 131072, Log: zerolog.Nop(),
		Ensemble: stage.Ensemble{Members: members, Quorum: func(messages.Membership, []messages.ServerID) (bool, error) {
			tries++
			return quorum, nil
		}},
	})
	a.findLost()
	a.readmit()
	if tries != 0 {
		t.Error("a server that does not follow is added back")
	}
	a.core.Followers(&messages.Followers{Servers: []messages.ServerID{1, 2, 3, 4}})
	for range 3 {
		a.readmit()
	}
	if tries != 1 {
		t.Errorf("a change that is rejected was tried %d times in a moment", tries)
	}
	clock.ms, quorum = clock.ms+readmitBackoff, true
	a.readmit()
	if _, member := a.core.ensemble.Members.Member(4); !member {
		t.Fatalf("server 4 follows, and the members are %v", a.core.ensemble.Members)
	}
	a.readmit()
	if len(a.readmission.lost) != 1 {
		t.Error("the server leaves the mark before the reconfiguration is applied")
	}
	a.core.ensemble.changing = 0 // the reconfiguration is applied
	before := a.core.last
	deliver(a, &messages.Applied{Zxid: 1})
	if a.core.last == before || len(a.readmission.lost) != 0 || slices.Contains(a.readmission.mark.Lost, deskJoiner) {
		t.Errorf("%d are still missed", len(a.readmission.lost))
	}
}
