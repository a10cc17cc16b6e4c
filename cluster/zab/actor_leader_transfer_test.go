package zab

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// manualContext passes messages to one actor in the order that a test chooses, and records what the actor does.
type manualContext struct {
	actor.Context
	actor   actor.Actor
	self    *actor.PID
	message any
	sent    []any
	stopped bool
	onSend  func(to *actor.PID, msg any) // nil if the test needs only sent
}

func (c *manualContext) Self() *actor.PID    { return c.self }
func (c *manualContext) Message() any        { return c.message }
func (c *manualContext) Stop(pid *actor.PID) { c.stopped = c.stopped || pid.Equal(c.self) }

func (c *manualContext) Send(to *actor.PID, msg any) {
	c.sent = append(c.sent, msg)
	if c.onSend != nil {
		c.onSend(to, msg)
	}
}

func (c *manualContext) deliver(msgs ...any) {
	for _, c.message = range msgs {
		c.actor.Receive(c)
	}
}

// A learner closes its link just before the drain starts. That learner must be counted only once, so that the leader keeps the other
// learner's link open until the other learner has read the last message too.
func TestDrainWaitsForEveryLearner(t *testing.T) {
	env := &Environment{Runtime: engine.NewRuntime(engine.World{Clock: actortest.NewClock()})}
	handler := func(id messages.ServerID, name string) *manualContext {
		return &manualContext{actor: &learnerHandlerActor{env: env, server: id, up: true}, self: actor.NewPID("", name)}
	}
	fast, slow := handler(2, "fast"), handler(3, "slow")
	leader := &manualContext{self: actor.NewPID("", "leader"), actor: &leaderActor{
		env: env, core: newTerm(t).l, handlers: map[messages.ServerID]*actor.PID{2: fast.self, 3: slow.self},
	}}
	fast.deliver(link.Down{}, Drain{})
	leader.deliver(Drain{})
	leader.deliver(fast.sent...)
	if leader.stopped {
		t.Fatal("the leader stops while a link is open")
	}
	slow.deliver(Drain{}, link.Down{})
	leader.deliver(slow.sent...)
	if !leader.stopped {
		t.Error("the leader does not stop after the last link has closed")
	}
}

// A caller learns why a transfer was refused, and may also pass no callback.
func TestRefusedTransferIsReported(t *testing.T) {
	r := newTerm(t)
	leader := &leaderActor{core: r.l}
	var results []error
	leader.transferLeadership(TransferLeadership{To: 2}, r.now)
	leader.transferLeadership(TransferLeadership{To: 2, Done: func(err error) { results = append(results, err) }}, r.now)
	if len(results) != 1 || results[0] == nil {
		t.Errorf("the caller received %v, want one error", results)
	}
}
