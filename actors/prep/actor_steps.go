package prep

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// minOperationBytes is the size of the shortest valid operation in a multi.
const minOperationBytes = 18

// steppingActor lets prep pause while it handles a message that may take long. Later writes wait, but reads and heartbeats continue.
type steppingActor struct {
	inner       actor.Actor
	prep        *prepActor
	speculating *speculatingActor // nil without custom stages at BeforeProposal
	holdsLong   bool              // a request that may take long has arrived, and may still be waiting
	stopping    bool
}

// Receive implements actor.Actor.
func (a *steppingActor) Receive(ctx actor.Context) {
	msg := ctx.Message()
	switch msg.(type) {
	case *actor.Stopping, *actor.Restarting:
		a.stopping = true
	}
	if a.mayTakeLong(msg) {
		a.prep.steps.Receive(ctx, a.handle)
	} else {
		a.handle(ctx)
	}
	if a.holdsLong && !a.prep.steps.Paused() && len(a.prep.postponed) == 0 {
		a.holdsLong = a.speculating != nil && (len(a.speculating.waiting) > 0 || !a.speculating.backlog.empty())
	}
}

func (a *steppingActor) handle(ctx actor.Context) {
	defer a.ignoreAbandoned()
	if _, drained := ctx.Message().(engine.Drained); drained {
		a.prep.core.pending.pace.done = 0
	}
	a.inner.Receive(ctx)
}

// ignoreAbandoned is deferred by the handler. It ends the panic with which a stopping actor abandons its message.
func (a *steppingActor) ignoreAbandoned() {
	if !a.stopping {
		return
	}
	if reason := recover(); reason != nil && reason != (abandoned{}) {
		panic(reason)
	}
}

func (a *steppingActor) mayTakeLong(msg any) bool {
	p := a.prep
	switch m := msg.(type) {
	case *actor.Started: // it may find sessions whose ephemeral nodes remain
		return true
	case *messages.Requests:
		for i := 0; i < len(m.Items) && !a.holdsLong; i++ {
			a.holdsLong = p.core.mayBeLarge(&m.Items[i])
		}
	}
	return a.holdsLong || p.steps.Paused() || p.env.Tree.Applying() || len(p.core.endings) > 0 ||
		p.core.Outstanding() > lightShare*p.core.pending.pace.size
}

// mayBeLarge reports whether a request can have more operations than one step.
func (p *Processor) mayBeLarge(r *messages.Request) bool {
	if r.Op == messages.OpMulti { // with Keeper's operations, a short one can remove a subtree
		return len(r.Body) > p.pending.pace.size*minOperationBytes || p.opts.Keeper.Enabled()
	}
	return r.Op == messages.OpCloseSession || r.Op == messages.OpRemoveRecursive
}

// read calls f under the tree's read lock. The lock is released whenever the processor pauses.
func (a *prepActor) read(f func(*tree.Tree)) {
	a.awaitTree()
	a.reading = true
	defer func() { a.reading = false }()
	a.env.Tree.Read(f)
}

// awaitTree pauses until the final stage has finished the transaction that it is applying in steps, if any. An actor that is stopping
// cannot pause, so it abandons its message. The requests in it are lost like those that are still in the mailbox.
func (a *prepActor) awaitTree() {
	for a.env.Tree.Applying() {
		if !a.steps.Await(a.env.Tree.AfterSteps) {
			panic(abandoned{})
		}
	}
}

// pause lets other actors run, and reports whether the tree has changed while the processor was reading it.
func (a *prepActor) pause() (changed bool) { return a.withoutLock(a.steps.Pause) }

func (a *prepActor) aside(f func()) {
	a.withoutLock(func() { a.steps.Aside(a.env.Dispatchers.Shared(), f) })
}

func (a *prepActor) withoutLock(pause func()) (changed bool) {
	if !a.reading {
		pause()
		return false
	}
	before := a.env.Tree.LastZxid()
	a.env.Tree.Unlocked(func() {
		pause()
		a.awaitTree()
	})
	a.core.pending.settleUsage()
	return a.env.Tree.LastZxid() != before
}
