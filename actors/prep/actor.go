package prep

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// prepActor is the actor that drives the Processor.
type prepActor struct {
	env         *stage.Env
	core        *Processor
	warned      map[string]int64 // when each exceeded soft quota was last logged, in Unix milliseconds
	held        bool             // leadership is being transferred, so requests are postponed
	postponed   []any            // requests waiting for the transfer to end or for more proposals to be applied, and later changes of owner
	rejection   error            // why the last reconfiguration was rejected
	readmission readmission
	steps       engine.StepRunner
	reading     bool          // the actor holds the tree's read lock
	accepted    *acceptedTxns // nil without custom stages at BeforeProposal
}

// NewStage returns the actor of the prep stage.
func NewStage(env *stage.Env) actor.Actor {
	plain := newPrepActor(env)
	a, receive := &steppingActor{prep: plain, inner: plain}, plain.handle
	if env.Custom != nil && len(env.Custom.BeforeProposal) > 1 {
		plain.accepted = &acceptedTxns{}
		speculating := &speculatingActor{prepActor: plain, window: maxSpeculation, starting: true}
		a.inner, a.speculating, receive = speculating, speculating, speculating.receive
	}
	if f := newFence(env, receive); f != nil {
		a.inner = f
	}
	return a
}

func newPrepActor(env *stage.Env) *prepActor {
	a := &prepActor{env: env, warned: map[string]int64{}}
	a.core = New(env.Options.Prep, env.Auth, env.Tree.LastZxid(), a.overQuota)
	a.core.OnLimit(env.LogLimit)
	a.core.pending.pace = pace{size: cmp.Or(env.Options.StepSize, engine.DefaultStepSize), pause: a.pause, aside: a.aside}
	a.core.panicked, a.core.refusal = a.panicked, custom.NewCodecGuard(env)
	a.core.stageNodes = custom.ProtectedNodes(env)
	a.core.neverUsedMs = env.Options.Sweep.NeverUsed.Milliseconds()
	a.core.timeClose = func() (ended func()) {
		began := env.Clock.MonoUs()
		return func() { env.Metrics.PrepCloseTime.Observe(env.Clock.MonoUs()-began, 1) }
	}
	if env.Role == stage.RoleLeader {
		a.core.Lead(env.Epoch)
		a.core.owners.inherit(env.SessionOwners, env.Options.SessionServer)
	}
	if env.Role == stage.RoleLeader && len(env.Ensemble.Members.Members) > 0 {
		a.core.InEnsemble(env.Ensemble, func(err error) {
			a.rejection = err
			env.Log.Info().Err(err).Msg("reconfiguration rejected")
		})
		if env.Store != nil {
			a.core.ensemble.features = func() []messages.FeatureEntry { return env.Store.Identity().Features }
		}
	}
	a.diskSpace(&messages.DiskSpace{Full: env.DiskFull})
	return a
}

// Receive implements actor.Actor.
func (a *prepActor) Receive(ctx actor.Context) { a.handle(ctx, ctx.Message()) }

func (a *prepActor) handle(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *actor.Started:
		a.restrictRoot()
		a.writeMembers()
		a.findLost()
		a.findEndings()
		a.flush(ctx)
	case *messages.Requests:
		a.requests(m)
		if len(a.core.proposals) >= stage.EarlyBatch {
			a.flush(ctx)
		}
	case stage.HoldPrep:
		a.held = true
		a.flush(ctx)
		ctx.Send(a.env.Proposal, stage.PrepHeld{Owners: a.core.owners.list(a.env.Options.SessionServer)})
	case stage.ReleasePrep:
		a.held = false
		a.endSessions()
		a.release()
	case *messages.Applied:
		a.applied(m)
		a.release()
		a.readmit()
	case *messages.DiskSpace:
		a.diskSpace(m)
	case *messages.SessionOwnership:
		a.moveSession(m)
	case *messages.Followers:
		a.core.Followers(m)
		a.readmit()
	case stage.ChangeMembers:
		a.changeMembers(m)
	case engine.Drained:
		a.flush(ctx)
	default:
		a.env.Unexpected(ctx, &a.env.Log)
	}
}

func (a *prepActor) flush(ctx actor.Context) {
	a.env.Metrics.Proposals.Add(int64(len(a.core.proposals)))
	for _, path := range a.core.beyondQuota {
		a.env.Metrics.QuotaRejected.Inc(messages.Namespace(path))
		a.env.Metrics.QuotaExceeded.Inc()
	}
	for _, root := range a.core.exceededQuotas {
		if observe := a.env.Metrics.QuotaObserver.Load(); observe != nil {
			(*observe)(root)
		}
	}
	a.core.beyondQuota = a.core.beyondQuota[:0]
	a.core.exceededQuotas = a.core.exceededQuotas[:0]
	a.accepted.add(a.core.proposals)
	out := a.core.Flush()
	began := stamp(out, a.env.Clock.MonoUs)
	a.env.Dispatch(ctx, a.next(), out)
	if began != 0 {
		a.env.Metrics.ProposeTime.Observe(a.env.Clock.MonoUs()-began, 1)
	}
}

// stamp sets the send time of the proposals in the outbox, so that the sync stage can measure their queueing time. It returns that
// time, or 0 if the outbox has no proposals.
func stamp(out messages.Outbox, clock func() int64) (now int64) {
	for i := range out {
		if m, ok := out[i].Msg.(*messages.Proposals); ok {
			now = clock()
			m.Sent = now
		}
	}
	return now
}

// `postpones` reports whether requests must wait.
func (a *prepActor) postpones() bool { return a.held || a.core.Crowded() }

func (a *prepActor) requests(m *messages.Requests) {
	if a.postpones() {
		a.postponed = append(a.postponed, m)
		return
	}
	a.queued(m)
	if n := a.validate(m.Items); n < len(m.Items) {
		a.postponed = append(a.postponed, &messages.Requests{Items: slices.Clone(m.Items[n:]), Sent: m.Sent})
	}
	a.env.DoneWith(m)
}

// `queued` records the size of a batch and how long the batch was queued.
func (a *prepActor) queued(m *messages.Requests) {
	n := int64(len(m.Items))
	a.env.Metrics.PrepQueue.Observe(n, 1)
	if m.Sent != 0 {
		a.env.Metrics.PrepQueueTime.Observe(max(a.env.Clock.MonoUs()-m.Sent, 0), n)
	}
}

// release validates the postponed requests that no longer have to wait.
func (a *prepActor) release() {
	if len(a.postponed) == 0 || a.postpones() {
		return
	}
	postponed := a.postponed
	a.postponed = nil
	for _, msg := range postponed {
		switch m := msg.(type) {
		case *messages.Requests:
			a.requests(m)
		case *messages.SessionOwnership:
			a.moveSession(m)
		}
	}
}

// moveSession changes a session's owner after the postponed requests. If a session returns to a member, an old write from that member must
// still be rejected.
func (a *prepActor) moveSession(m *messages.SessionOwnership) {
	if len(a.postponed) > 0 {
		a.postponed = append(a.postponed, m)
		return
	}
	a.core.owners.move(m)
}

func (a *prepActor) validate(items []messages.Request) (taken int) {
	now, began := a.env.Clock.WallMs(), a.env.Clock.MonoUs()
	before := a.core.Outstanding()
	a.read(func(t *tree.Tree) { taken = a.core.Validate(t, items, now) })
	if taken > 0 {
		a.env.Metrics.PrepRequests.Add(int64(taken))
		ended := a.env.Clock.MonoUs()
		a.env.Metrics.PrepTime.Share(ended-began, int64(taken))
		a.env.Metrics.Timeline.Note(timeline.Validated, a.core.proposals, ended)
	}
	a.env.Metrics.OutstandingQueued.Add(int64(max(a.core.Outstanding()-before, 0))) // a panic discards the overlay
	return taken
}

// `panicked` reports a request that has made validation panic. The session tracker requests an expiry only once, so a session whose expiry
// has failed is handed back to the tracker, which tries again after another timeout.
func (a *prepActor) panicked(r *messages.Request, reason any) {
	a.env.RequestPanicked(stage.NamePrep, r, reason)
	if r.Op != messages.OpCloseSession || r.Conn != 0 {
		return
	}
	if s, open := a.core.pending.tree.Session(r.Session); open {
		a.env.System.Root.Send(a.env.Sessions, &messages.SessionOpened{Session: r.Session, Timeout: s.Timeout})
	}
}

// `applied` handles the notice that the tree has applied more transactions. It also continues closing the sessions that were
// waiting for those transactions.
func (a *prepActor) applied(m *messages.Applied) {
	a.accepted.trim(m.Zxid)
	a.env.Metrics.OutstandingRemoved.Add(int64(a.core.Applied(m.Zxid)))
	if !a.held {
		a.endSessions()
	}
}

func (a *prepActor) endSessions() {
	if len(a.core.endings) == 0 {
		return
	}
	now := a.env.Clock.WallMs()
	before := a.core.Outstanding()
	a.read(func(t *tree.Tree) { a.core.EndSessions(t, now) })
	a.env.Metrics.OutstandingQueued.Add(int64(a.core.Outstanding() - before))
}

func (a *prepActor) findEndings() {
	found := 0
	a.read(func(t *tree.Tree) { found = a.core.FindEndings(t) })
	if found > 0 {
		a.env.Log.Info().Int("sessions", found).Msg("deleting the remaining ephemeral nodes of closed sessions")
		a.endSessions()
	}
}

// next returns the destination of proposals: the proposal stage on a leader, or the sync stage on a standalone server.
func (a *prepActor) next() *actor.PID {
	if a.env.Proposal != nil {
		return a.env.Proposal
	}
	return a.env.Sync
}

func (a *prepActor) diskSpace(m *messages.DiskSpace) {
	if m.Full == a.core.full {
		return
	}
	a.core.DiskFull(m.Full)
	if m.Full {
		a.env.Log.Error().Int64("free_bytes", m.Free).
			Msg("the transaction log cannot grow on this server or on too many followers, which log the cause, usually a full disk; " +
				"rejecting writes, still serving reads")
		return
	}
	a.env.Log.Info().Msg("disk space for the transaction log is available again; accepting writes")
}

// quotaLogIntervalMs is the minimum time between two log messages about the same soft quota.
const quotaLogIntervalMs = 60_000

func (a *prepActor) overQuota(root, what string, used, limit int64) {
	key, now := root+" "+what, a.env.Clock.WallMs()
	if last, ok := a.warned[key]; ok && now-last < quotaLogIntervalMs && now >= last {
		return
	}
	a.warned[key] = now
	a.env.Metrics.QuotaExceeded.Inc()
	a.env.Log.Warn().Str("path", root).Msg(fmt.Sprintf("quota exceeded: %s is %d, and the soft limit is %d", what, used, limit))
}
