package final

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// scheduleRead requests a turn for the next step of the long reads. If a.steps has paused a handler by then, it uses the message for a step
// of its own and sends another one, so one message remains for continueReads.
func (a *finalActor) scheduleRead(ctx actor.Context) {
	if len(a.core.scheduler.long.queue) > 0 && !a.reading {
		a.reading = true
		ctx.Send(ctx.Self(), engine.Continue{})
	}
}

func (a *finalActor) continueReads(ctx actor.Context) {
	if a.over {
		a.core.scheduler.long.cancelAll()
	}
	a.reading = false
	a.stepRead(ctx)
}

func (a *finalActor) stepRead(ctx actor.Context) {
	if len(a.core.scheduler.long.queue) == 0 {
		return
	}
	a.flush(ctx)
	a.core.scheduler.stepLongRead(a.env.Clock.MonoUs())
	a.flush(ctx)
	if a.core.reader.hasCached() {
		a.keepOrders(ctx)
	}
}

// mayBlock reports whether a message has a delivery that may have to wait for a long read.
func (a *finalActor) mayBlock(msg any) bool {
	m, ok := msg.(*messages.Deliveries)
	if !ok {
		return false
	}
	write := false // at or after the index
	for i := len(m.Items) - 1; i >= 0; i-- {
		if d := &m.Items[i]; cannotBeHeld(d) {
			write = true
		} else if write && a.core.scheduler.estimator.isLong(&d.Request, false) {
			return true
		}
	}
	return write && a.core.scheduler.held > 0
}

// awaitReads continues the long reads until they no longer block the first of the deliveries. Other sessions' reads overtake it meanwhile.
func (a *finalActor) awaitReads(ctx actor.Context, items []messages.Delivery) {
	f := a.core
	if !f.scheduler.blocked(&items[0]) {
		return
	}
	a.beginOvertaking()
	for a.overtake(ctx, items); f.scheduler.blocked(&items[0]); a.steps.Pause() {
		a.stepRead(ctx)
	}
	f.scheduler.waiting = nil
}
