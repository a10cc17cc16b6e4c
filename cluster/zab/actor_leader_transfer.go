package zab

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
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

// answerTransfer reports the result to the caller, who must not also get the results of transfers that the leader starts by itself.
func (a *leaderActor) answerTransfer(err error) {
	a.transfer.Answer(err)
	a.transfer = TransferLeadership{}
}

// transferIfPreferred lets the core transfer the leadership to a preferred member, and logs the reason and a failure.
func (a *leaderActor) transferIfPreferred(now int64) {
	to := a.core.preference.check(now, a.env.Preference)
	if to == 0 {
		return
	}
	a.log.Info().Uint8("successor", uint8(to)).Msg("transferring the leadership to a preferred member (leader.prefer)")
	backoff := time.Duration(a.core.preference.backoffs[to].ms) * time.Millisecond
	a.transfer = TransferLeadership{Done: func(err error) {
		if err != nil {
			a.log.Warn().Err(err).Uint8("successor", uint8(to)).Stringer("retry_in", backoff).
				Msg("failed to transfer the leadership to a preferred member; this server remains the leader")
		}
	}}
}

// drain stops the leader once its handlers have sent everything to their learners.
func (a *leaderActor) drain(ctx actor.Context) {
	a.draining = true
	a.tellHandlers(ctx, Drain{timeout: a.core.transferLimit() / 2}) // this server must still join its successor in time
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
	_, changesMembers := msg.(stage.ChangeMembers)
	switch {
	case changesMembers:
		ctx.Send(a.links.Prep(), msg)
	case !ok:
		ctx.Send(a.links.Writes, msg)
	case order.hold:
		ctx.Send(a.links.Writes, stage.HoldPrep{})
	default:
		ctx.Send(a.links.Writes, stage.ReleasePrep{})
		a.answerTransfer(errors.New(order.reason))
	}
}

// A learner that rejoins its leader in the same epoch cannot know whether its unanswered writes are still on their way, and closes their
// connections. After a panic of its handler or link, it would thus lose clients because of a failure on the leader. The leader therefore
// transfers the leadership to itself. That disconnects no client, and the new epoch settles every write of the old one. A leader does this
// at most once in 10 s. Otherwise, or if the learner rejoins before the transfer has finished, the learner closes the connections with such
// a write.

// minRenewalIntervalMs keeps a panic that recurs whenever a learner rejoins from pausing the ensemble again and again.
const minRenewalIntervalMs = 10_000

// renewals outlives the terms of one process. Only the current leader actor uses it.
type renewals struct{ notBefore int64 }

// renewEpoch starts a new epoch for a learner whose handler or link has panicked, if that learner may have clients. It must be called
// before the core forgets the learner.
func (a *leaderActor) renewEpoch(server messages.ServerID) {
	r, now := engine.Shared(a.env.Runtime, func() *renewals { return &renewals{} }), a.env.now()
	if s := a.core.learners[server]; s == nil || s.phase != learnerUp || now < r.notBefore {
		return
	}
	if a.core.TransferLeadership(a.env.Self.ID, now) == nil {
		r.notBefore = now + minRenewalIntervalMs
		a.core.transfer.fault = "one of its actors has panicked"
		a.log.Warn().Uint8("server", uint8(server)).Msg("starting a new epoch after a panic, so that the learner can keep its clients")
	}
}
