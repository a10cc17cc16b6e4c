package commit

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// commitActor is the actor that drives the Processor.
type commitActor struct {
	env        *stage.Env
	core       *Processor
	batchStart int64 // start of the current batch, in monotonic microseconds; 0 between batches
}

// NewStage returns the actor of the commit stage.
func NewStage(env *stage.Env) actor.Actor {
	a := &commitActor{env: env, core: New(env.Tree.LastZxid())}
	a.core.Measure(env.Metrics)
	return a
}

// Receive implements actor.Actor.
func (a *commitActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *messages.Requests:
		a.noteArrival(m.Sent)
		a.core.Submit(m.Items)
		a.env.DoneWith(m)
	case *messages.Committed:
		began := a.noteArrival(m.Sent)
		a.core.Committed(m.Items)
		a.reportTouches(ctx)
		a.env.Metrics.Timeline.Note(timeline.Committed, m.Items, began)
		a.env.Metrics.CommitWritesTime.Observe(a.env.Clock.MonoUs()-began, 1)
		a.measure(m.Items)
	case *messages.Completions:
		a.noteArrival(0)
		a.core.epoch = a.env.Epoch
		a.core.Completed(m.Items)
	case *messages.ReconnectVerdict:
		a.core.verdict(m)
	case *messages.Revalidate, stage.MemberRequests, stage.Quiesce, stage.DigestQuery:
		// Their receivers must see everything committed so far, so they follow the same path as the transactions.
		a.flush(ctx)
		ctx.Send(a.env.Final, m)
	case stage.Relink:
		a.env.Relink(m)
	case *failover.CatchUp:
		a.catchUp(ctx, m)
	case stage.Resubmit:
		a.resubmit(ctx)
	case engine.Drained:
		a.flush(ctx)
		a.endBatch()
	default:
		a.env.Unexpected(ctx, &a.env.Log)
	}
}

// reportTouches replaces the heartbeat of a sync that a commit has completed. A client's lease requires that its activity has been sent
// to the leader when it gets the reply to a sync (server/client/lease.go).
func (a *commitActor) reportTouches(ctx actor.Context) {
	if a.core.overtookSync && (a.env.Role == stage.RoleFollower || a.env.Role == stage.RoleObserver) {
		ctx.Send(a.env.Sessions, session.TakeTouches{})
	}
	a.core.overtookSync = false
}

// noteArrival records when the current message was sent and when it arrived.
func (a *commitActor) noteArrival(sent int64) (now int64) {
	now = a.env.Clock.MonoUs()
	if a.batchStart == 0 {
		a.batchStart = now
	}
	a.core.Came(now, sent)
	return now
}

// endBatch reports the metrics of the current batch.
func (a *commitActor) endBatch() {
	if a.batchStart != 0 {
		a.core.Report()
		a.env.Metrics.CommitTime.Observe(a.env.Clock.MonoUs()-a.batchStart, 1)
		a.batchStart = 0
	}
}

// measure records the age of transactions at the time this server learns that they are committed.
func (a *commitActor) measure(items []messages.Proposal) {
	m, n := a.env.Metrics, int64(len(items))
	m.Commits.Add(n)
	if a.env.Role == stage.RoleLeader || a.env.Role == stage.RoleStandalone {
		m.CommitsDecided.Add(n)
	}
	made := func(i int) int64 { return items[i].Header.Made() }
	switch a.env.Role {
	case stage.RoleLeader:
		m.QuorumAckLatency.ObserveAges(a.env.Clock.WallMs(), len(items), made)
	case stage.RoleFollower, stage.RoleObserver:
		m.LearnerCommits.Add(n)
		m.CommitPropagation.ObserveAges(a.env.Clock.WallMs(), len(items), made)
	}
}

func (a *commitActor) flush(ctx actor.Context) { a.env.Dispatch(ctx, a.env.Final, a.core.Flush()) }

func (a *commitActor) catchUp(ctx actor.Context, m *failover.CatchUp) {
	a.noteArrival(0)
	conns := a.core.catchUp(m, func(c messages.ConnID) bool { return a.env.Conns.PID(c) != nil })
	if items := a.core.reconnects; len(items) > 0 {
		a.core.reconnects = nil
		ctx.Send(a.env.Request, failover.Reconnects{Items: items})
	}
	if len(conns) > 0 {
		ctx.Send(a.env.Request, failover.Abandoned{Conns: conns})
	}
	a.env.Metrics.Commits.Add(int64(len(m.Items)))
	a.flush(ctx)
	ctx.Send(a.env.Final, stage.Quiesce{To: m.To})
}

func (a *commitActor) resubmit(ctx actor.Context) {
	items := a.core.resubmitAfterCatchUp()
	for part := range messages.Batches(items, (*messages.Request).Size) {
		ctx.Send(a.env.Writes, &messages.Requests{Items: part})
	}
	ctx.Send(a.env.Request, stage.Resubmitted{})
}
