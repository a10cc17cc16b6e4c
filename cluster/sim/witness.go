package sim

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// recorder stands before an actor: it notes each message, lets the actor panic when that is due, and looks at what the
// actor has brought about.
type recorder struct {
	actor.Actor
	s    *server
	l    *life
	kind string
	who  uint64 // hash of which actor of which server this is; 0: not known yet

	unwinds bool                // it is in life.unwind
	delayed bool                // its next step has been delayed
	given   []messages.Delivery // that a final processor has received, and whose transactions are not in the history yet
}

// armedPanic is a panic that is due in an actor of a kind after some more messages.
type armedPanic struct {
	kind string
	left int
}

// injected is what an actor panics with when it was made to.
type injected struct{ kind string }

func (i injected) String() string { return "injected panic in " + i.kind }

// Receive implements actor.Actor.
func (a *recorder) Receive(ctx actor.Context) {
	w, msg := a.s.w, ctx.Message()
	if a.who == 0 {
		a.who = hashOf(a.s.name, a.kind, ctx.Self().Id)
		a.l.newest[a.kind] = ctx.Self()
	}
	w.trace.message(a.who, a.s.name, a.kind, ctx.Self().Id, msg)
	defer func() {
		if reason := recover(); reason != nil {
			if _, ours := reason.(injected); !ours {
				w.fail("panic", "%s: actor %s panicked on %T: %v", a.s.name, a.kind, msg, reason)
			}
			panic(reason)
		}
	}()
	a.maybePanic(msg)
	if _, poked := msg.(poke); poked || w.plan.stepSize > 0 && a.delaysStep(ctx) {
		return
	}
	a.maybeCut(msg)
	if w.bug != nil && w.bug(a, ctx) {
		return
	}
	if l := w.liveness; l != nil && l.planted != nil && l.planted(a, ctx) {
		return
	}
	if d, ok := msg.(*messages.Deliveries); ok && a.kind == "final" {
		a.given = append(a.given, d.Items...) // final gives the list back
	}
	unexpected := a.l.rt.Metrics.Unexpected.Load()
	a.Actor.Receive(ctx)
	if a.l.rt.Metrics.Unexpected.Load() != unexpected {
		w.fail("unexpected", "%s: actor %s has no case for a message of type %T", a.s.name, a.kind, msg)
	}
	if w.plan.triggerEvery > 0 {
		a.noticed(msg)
	}
	a.check(msg)
}

// check looks at what the actor has done with a message.
func (a *recorder) check(msg any) {
	w := a.s.w
	if w.failover != nil {
		w.failover.observe(a, msg)
	}
	switch msg.(type) {
	case *messages.TransferLeadership, *zab.LeadershipTransferred: // the first one, because the peer may be waiting for the disk
		a.l.transferring = true
	}
	switch a.kind {
	case "final":
		a.checkApplied()
	case "sweeper":
		w.raceNextSweep()
	case engine.StandaloneActor:
		w.looked(a.s)
	case engine.PeerActor:
		if m, ok := msg.(*zab.Finished); ok {
			w.finished(a.s, m.Zxid)
		}
		a.s.watchLeader()
		a.s.watchDetection(msg)
		w.looked(a.s)
		w.membersOf(a.s)
		if w.operator != nil {
			w.operator.checkIdentity(a.s)
		}
	}
}

// checkApplied checks the transactions that a final processor has received and that are in the tree by now.
func (a *recorder) checkApplied() {
	if len(a.given) == 0 {
		return
	}
	a.given = a.s.w.applied(a.s, a.given)
}

// maybeCut cuts the power within what the learner writes because of a message.
func (a *recorder) maybeCut(msg any) {
	if a.l.cutSync == 0 || a.kind != "learner" {
		return
	}
	switch msg.(type) {
	case *messages.NewLeader: // the step at which history and epoch are promised, so it is picked more often
		a.l.cutSync = min(a.l.cutSync, 1+a.s.w.rand.IntN(2))
	}
	switch msg.(type) {
	case *messages.LeaderInfo, *messages.Truncate, *messages.SnapBegin, *messages.SnapChunk, *messages.History, *messages.NewLeader,
		*messages.UpToDate:
		if a.l.cutSync--; a.l.cutSync == 0 {
			if a.s.w.rand.IntN(2) == 0 {
				a.s.w.loseLeaderOf(a.s)
			}
			a.s.cutWithin(a.s.w.rand.IntN(8))
		}
	}
}

func (a *recorder) maybePanic(msg any) {
	p := a.l.armed
	if p == nil || p.kind != a.kind {
		return
	}
	switch msg.(type) {
	case actor.SystemMessage, actor.AutoReceiveMessage, engine.Drained, *actor.Started, *actor.Stopping, *actor.Stopped, *actor.Restarting:
		return
	}
	if p.left--; p.left > 0 {
		return
	}
	a.l.armed = nil
	a.l.excused = true
	a.s.w.trace.say(a.s.name, "injected panic in %s on %s", a.kind, fmt.Sprintf("%T", msg))
	a.s.w.stats.add("panic in " + a.kind)
	panic(injected{a.kind})
}
