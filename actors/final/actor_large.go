package final

import (
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// hasLarge reports whether a message delivers a transaction that is applied in steps.
func (a *finalActor) hasLarge(msg any) bool {
	m, ok := msg.(*messages.Deliveries)
	return ok && a.core.applier.firstLarge(m.Items) < len(m.Items)
}

// receiveInSteps handles a message that may have to pause, or that arrives while another one has paused.
func (a *finalActor) receiveInSteps(ctx actor.Context) {
	if a.steps.Receive(ctx, a.handle); !a.steps.Paused() || a.over {
		a.core.scheduler.waiting = nil
		return
	}
	if a.core.scheduler.waiting == nil { // the pause is between two postponed messages
		a.beginOvertaking()
	}
	a.core.replies.now = a.env.Clock.MonoUs()
	a.steps.Offer(func(msg any) bool { return a.handleEarly(ctx, msg) })
	a.flush(ctx)
}

// beginOvertaking gives every postponed read another chance to overtake.
func (a *finalActor) beginOvertaking() {
	a.core.scheduler.waiting = map[messages.SessionID]bool{}
	a.steps.OfferAgain()
}

// deliverAll handles a batch that may contain large transactions.
func (a *finalActor) deliverAll(ctx actor.Context, items []messages.Delivery, now int64) {
	for !a.over {
		n := a.core.applier.firstLarge(items)
		if a.deliver(ctx, items, n, now); n == len(items) || a.over {
			return
		}
		a.core.replies.now = now
		a.stepRead(ctx) // a read that has started is finished first, so a series of large transactions cannot starve it
		a.awaitReads(ctx, items[n:])
		a.applyLarge(ctx, &items[n], items[n+1:])
		items, now = items[n+1:], a.core.replies.now
	}
}

// applyLarge applies a transaction in steps. The argument `rest` is the remainder of its batch.
func (a *finalActor) applyLarge(ctx actor.Context, d *messages.Delivery, rest []messages.Delivery) {
	f, shared, p := a.core, a.env.Tree, d.Proposal
	shared.Write(func(*tree.Tree) { a.reads.unsettle() })
	l := &largeTxn{before: shared.LastZxid(), pause: a.steps.Pause, aside: func(f func()) { a.steps.Aside(a.env.Dispatchers.Shared(), f) }}
	a.beginOvertaking()
	if d.Request.Conn != 0 {
		f.scheduler.waiting[d.Request.Session] = true
	}
	l.Partial = tree.NewPartial(&p.Header, p.Body, f.stepSize)
	f.setLarge(l)
	a.overtake(ctx, rest)
	if _, parallel := a.env.Dispatchers.Shared().(*engine.Loop); !parallel {
		l.SingleThreaded()
	}
	l.aside(func() { shared.Prepare(l.Partial) })
	shared.Begin(l.Partial)
	for shared.Advance() {
		l.pause()
	}
	if err := f.applier.finishLarge(d); err != nil {
		a.failed(fmt.Errorf("failed to apply transaction %v: %w", p.Header.Zxid, err))
		return
	}
	f.setLarge(nil)
	f.scheduler.waiting = nil
	a.flush(ctx)
}

// handleEarly handles as much of a message as need not wait for the paused delivery, and reports whether that was all of it.
func (a *finalActor) handleEarly(ctx actor.Context, msg any) bool {
	switch m := msg.(type) {
	case *messages.Deliveries:
		a.overtake(ctx, m.Items)
		if !slices.ContainsFunc(m.Items, func(d messages.Delivery) bool { return !isAnswered(&d) }) {
			a.env.DoneWith(m)
			return true
		}
	case *messages.ConnClosed:
		if c := a.core.conns.byID[m.Conn]; c != nil {
			c.closed = true // so that no write waits for its long read
		}
	case *messages.OutputWritten:
		if c := a.core.conns.byID[m.Conn]; c == nil || len(c.flow.held) == 0 || a.core.scheduler.mayServeHeld(c) {
			a.core.Written(m, a.core.replies.now)
			return true
		}
	}
	return false
}

func (a *finalActor) overtake(ctx actor.Context, items []messages.Delivery) {
	n := 0
	if a.core.applier.large == nil {
		n = a.core.scheduler.overtakeBlocked(items)
	} else {
		a.env.Tree.Peek(func(*tree.Tree) { n = a.core.scheduler.overtake(items) })
	}
	if n > 0 && a.env.Options.Throttle.MaxRequests > 0 {
		ctx.Send(a.env.Request, stage.Delivered{Requests: n})
	}
}
