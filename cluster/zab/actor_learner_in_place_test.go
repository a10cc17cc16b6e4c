package zab

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// TestInPlaceWaitsForTheLeader: a server whose clients stay connected while leadership moves writes down at once what its new
// leader has beyond its own history, and shows it to no client before that leader is established: another leader may come first,
// and cut it off. The peer then receives it for the tree.
func TestInPlaceWaitsForTheLeader(t *testing.T) {
	system := actor.NewActorSystem()
	defer system.Shutdown()
	inline := actor.WithDispatcher(actor.NewSynchronizedDispatcher(300))
	var got []string
	place := func(name string) *actor.PID {
		return system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case actor.SystemMessage, *actor.Started:
			case *messages.Proposals:
				got = append(got, fmt.Sprint(name, " ", m.Items[0].Header.Zxid.Counter()))
			case *LearnerActive:
				got = append(got, fmt.Sprint(name, " ", m.Unapplied[0].Header.Zxid.Counter(), "..", m.Unapplied[1].Header.Zxid.Counter()))
			default:
				got = append(got, name+" "+typeName(m))
			}
		}, inline))
	}
	zxid := func(counter uint32) messages.Zxid { return messages.MakeZxid(9, counter) }
	learner := &learnerActor{
		env:  &Environment{Runtime: &engine.Runtime{World: engine.World{Clock: engine.RealClock()}, Metrics: &engine.Metrics{}}},
		peer: place("peer"), link: place("leader"),
		start: LearnerStart{InPlace: &stage.Links{Commit: place("commit"), Sync: place("log")}, Last: zxid(4)},
		core:  NewLearner(2, 9, 9, zxid(4)), leaderSupported: true,
	}
	learner.env.Status = noStatus{}
	self := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *messages.History, *messages.UpToDate:
			if err := learner.synchronise(ctx, m); err != nil {
				t.Error(err)
			}
		}
	}, inline))
	send := func(msg any, want ...string) {
		t.Helper()
		got = nil
		if system.Root.Send(self, msg); !slices.Equal(got, want) {
			t.Fatalf("%T: %q, want %q", msg, got, want)
		}
	}
	history := func(counter uint32) *messages.History {
		return &messages.History{Items: []messages.Proposal{{Header: messages.TxnHeader{Zxid: zxid(counter)}}}}
	}
	if _, err := learner.core.LeaderInfo(10); err != nil {
		t.Fatal(err)
	}
	send(history(5), "log 5", "leader SnapCredit")
	send(history(6), "log 6", "leader SnapCredit")
	if err := learner.core.Synchronised(&messages.NewLeader{Epoch: 10, Last: zxid(6)}, learner.last()); err != nil {
		t.Fatal(err)
	}
	send(&messages.UpToDate{Epoch: 10}, "peer 5..6")
}

// A roll call or a recovery may discard history, so no pipeline continues across one.
func TestInPlaceNotAcrossARollCall(t *testing.T) {
	learner := &learnerActor{start: LearnerStart{InPlace: &stage.Links{}}, core: NewLearner(2, 9, 9, messages.MakeZxid(9, 4))}
	err := learner.leaderInfo(nil, &messages.LeaderInfo{Epoch: 110})
	if err == nil || !strings.Contains(err.Error(), "epoch 9") || !strings.Contains(err.Error(), "to 110") {
		t.Errorf("from epoch 9 into epoch 110: %v", err)
	}
	if learner.core.epoch != 0 || learner.core.accepted != 9 {
		t.Errorf("it has promised to follow: epoch %d, accepted %d", learner.core.epoch, learner.core.accepted)
	}
}

// noStatus is for a test of a role whose status is not read.
type noStatus struct{}

func (noStatus) PutPhase(Phase)         {}
func (noStatus) PutLeader(LeaderStatus) {}

// A log that waits for disk space cannot make the leader's history durable. The learner must not wait for it indefinitely.
func TestInPlaceEndsIfTheLogIsIncomplete(t *testing.T) {
	system := actor.NewActorSystem()
	defer system.Shutdown()
	inline := actor.WithDispatcher(actor.NewSynchronizedDispatcher(300))
	var ended *RoleEnded
	peer := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) { ended, _ = ctx.Message().(*RoleEnded) }, inline))
	learner := &learnerActor{env: &Environment{}, peer: peer, unacknowledged: &messages.NewLeader{}}
	system.Root.Send(system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(stage.Tail); ok {
			learner.tailReported(ctx, m)
		}
	}, inline)), stage.Tail{Err: errors.New("no space")})
	if ended == nil || ended.Reason != "no space" || ended.Resumable {
		t.Errorf("the role ends with %+v", ended)
	}
}
