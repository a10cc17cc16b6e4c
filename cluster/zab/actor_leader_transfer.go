package zab

import (
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
)

// This file ends a leader's term gracefully, either to transfer leadership or to replace this server's state with a backup.

// transferLeadership starts a leadership transfer. The caller gets the result when this leader has finished.
func (a *leaderActor) transferLeadership(m TransferLeadership, now int64) {
	if err := a.core.TransferLeadership(m.To, now); err != nil {
		m.Answer(err)
		return
	}
	a.transfer = m
}

// drain stops the leader once its handlers have sent everything to their learners.
func (a *leaderActor) drain(ctx actor.Context) {
	a.draining = true
	a.tellHandlers(ctx, Drain{})
	a.stopIfDrained(ctx)
}

func (a *leaderActor) stopIfDrained(ctx actor.Context) {
	if a.draining && len(a.handlers) == 0 {
		ctx.Stop(ctx.Self())
	}
}

func (a *leaderActor) finish(m Finish, now int64) {
	if err := a.core.Finish(now); err != nil {
		m.Failed(err)
		return
	}
	a.transfer = TransferLeadership{Done: m.Failed}
}

func (a *leaderActor) sendToPrep(ctx actor.Context, msg any) {
	order, ok := msg.(prepOrder)
	switch {
	case !ok:
		ctx.Send(a.links.Writes, msg)
	case order.hold:
		ctx.Send(a.links.Writes, stage.HoldPrep{})
	default:
		ctx.Send(a.links.Writes, stage.ReleasePrep{})
		a.transfer.Answer(errors.New(order.reason))
	}
}
