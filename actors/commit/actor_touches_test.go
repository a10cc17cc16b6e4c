package commit

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A client takes the reply to a sync as proof that its activity is on the way to the leader, even if no heartbeat has collected it.
func TestLearnerReportsTouchesWhenACommitCompletesASync(t *testing.T) {
	steps, reports := actortest.NewSteps(), 0
	rt := engine.NewRuntime(engine.World{Clock: actortest.NewClock(), Dispatchers: steps, Fatal: func(err error) { t.Error(err) }})
	env := &stage.Env{Runtime: rt, Role: stage.RoleFollower, Tree: tree.NewShared(tree.New())}
	env.Final = actortest.Hearer(func(any) {}).At(rt.System, "final")
	env.Sessions = actortest.Hearer(func(msg any) {
		if msg == (session.TakeTouches{}) {
			reports++
		}
	}).At(rt.System, "sessions")
	pid := rt.System.Root.Spawn(rt.SharedProps("commit", func() actor.Actor { return NewStage(env) }))
	for i, c := range []struct {
		before messages.OpCode
		want   int
	}{{messages.OpSync, 1}, {messages.OpGetData, 0}} {
		write := messages.RequestID(2*i + 2)
		rt.System.Root.Send(pid, &messages.Requests{Items: []messages.Request{
			{Session: testSession, Ticket: write - 1, Op: c.before}, {Session: testSession, Ticket: write, Op: messages.OpSetData},
		}})
		header := messages.TxnHeader{Zxid: messages.Zxid(i + 1)}
		rt.System.Root.Send(pid, &messages.Committed{Items: []messages.Proposal{{Header: header, Ticket: write}}})
		reports = 0
		steps.Settle()
		if reports != c.want {
			t.Errorf("a write after %v causes %d reports, want %d", c.before, reports, c.want)
		}
	}
}
