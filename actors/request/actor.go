package request

import (
	"encoding/binary"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// requestActor is the actor that drives the Processor.
type requestActor struct {
	env  *stage.Env
	core *Processor
	kept *persistent

	codecs func(*tree.Tree, *messages.Request) *messages.Rejection // see custom.NewCodecGuard

	ledger *sessionLedger // nil without maxClientMemory

	throttle *throttle    // nil if the number of requests in the pipeline is unlimited
	stall    engine.Timer // timer for the next check for stale requests; nil if none is scheduled
}

// `persistent` holds the state that outlives a pipeline and is passed on to the next pipeline.
type persistent struct {
	// nextSession is the next session id. It is carried over because ids are derived from the time, and the clock may stand still or be
	// set back.
	nextSession atomic.Int64
	lastRequest atomic.Uint64 // the last request id assigned
	locals      *localSessions
}

func newPersistent() *persistent { return &persistent{locals: newLocalSessions()} }

// NewStage returns the actor of the request stage.
func NewStage(env *stage.Env) actor.Actor {
	k := engine.Shared(env.Runtime, newPersistent)
	server := env.Options.SessionServer
	if env.ZooKeeper != nil {
		server = env.ZooKeeper.Server
	}
	first := firstSessionID(server, env.Clock.WallMs())
	if next := k.nextSession.Load(); uint64(next) > uint64(first) {
		first = messages.SessionID(next)
	}
	a := &requestActor{env: env, core: New(env.Password, first, passwords(env)), kept: k, codecs: custom.NewCodecGuard(env)}
	a.core.longest, a.core.keeper = env.Options.Prep.TxnLimit(), env.Options.Keeper
	a.core.notify = runsStagesBeforePrep(env)
	a.core.oneStep = env.LeaderTakesReconnects
	if o := env.Options.Throttle; o.MaxRequests > 0 {
		a.throttle = newThrottle(a.core, o, env.Metrics)
		a.throttle.timeout, a.throttle.log = env.Conns.Timeout, a.logLimit
	}
	if env.Options.ClientMemory != nil {
		a.ledger = newSessionLedger()
	}
	if env.Role != stage.RoleStandalone {
		a.core.InEnsemble(a.firstRequest())
		a.openLocally()
	} else if len(env.Options.Stages) > 0 { // request ids are part of Item.RequestKey, and sessions outlive a restart
		a.core.lastRequest = a.firstRequest()
	}
	return a
}

// runsStagesBeforePrep reports whether this server's writes go to a custom stage of its own.
func runsStagesBeforePrep(env *stage.Env) bool {
	return (env.Role == stage.RoleStandalone || env.Role == stage.RoleLeader) &&
		slices.ContainsFunc(env.Options.Stages, func(s stage.Custom) bool { return s.StagePlace() == stage.BeforePrep })
}

// passwords returns the password generator for new sessions. It decides for each session, because this actor outlives a takeover.
func passwords(env *stage.Env) newPassword {
	return func(id messages.SessionID) []byte {
		if computesPasswords(env) {
			return txn.Password(id)
		}
		b := make([]byte, messages.PasswordLength)
		env.FillRandom(b)
		return b
	}
}

// computesPasswords reports whether new sessions get the passwords that ZooKeeper derives from their ids.
func computesPasswords(env *stage.Env) bool {
	switch env.Options.Passwords {
	case stage.PasswordsZooKeeper:
		return true
	case stage.PasswordsRandom:
		return false
	}
	return env.ZooKeeper != nil
}

// openLocally sets up local sessions if they are enabled on this member. Local sessions from an earlier pipeline are kept.
func (a *requestActor) openLocally() {
	locals := a.kept.locals
	switch {
	case a.env.Role == stage.RoleReadOnly:
		a.core.ReadOnly(locals)
	case a.env.Options.LocalSessions:
		a.core.OpenLocally(locals, a.env.Options.LocalUpgrading)
	default:
		locals.Clear()
		return
	}
	locals.Begin()
}

// firstRequest returns the request id to start from, which continues the sequence of the previous pipeline. A new process starts at a
// random number, because the leader may still hold proposals from the previous process, and their request ids must not be reused.
func (a *requestActor) firstRequest() messages.RequestID {
	if next := a.kept.lastRequest.Load(); next != 0 {
		return messages.RequestID(next)
	}
	var b [4]byte
	a.env.FillRandom(b[:])
	return messages.RequestID(binary.BigEndian.Uint32(b[:])) << 32
}

// noteExpired reports the expiry of local sessions, which no transaction records.
func (a *requestActor) noteExpired(ids []messages.SessionID) {
	for _, id := range ids {
		if s := a.core.locals.find(id); s != nil {
			a.env.Metrics.Notify(engine.ClientEvent{Kind: engine.SessionCondemned, Session: id, Reason: messages.EndExpired, TimeoutMs: s.timeout})
			a.env.Metrics.Notify(engine.ClientEvent{Kind: engine.SessionEnded, Session: id})
		}
	}
}

// Receive implements actor.Actor.
func (a *requestActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *messages.Requests:
		a.requests(m)
		a.flushEarly(ctx)
	case *messages.Connect:
		a.connectWithLimit(m)
	case *messages.Revalidated:
		a.core.Revalidated(m)
	case *messages.ReconnectVerdict:
		a.core.verdict(m)
	case *messages.ConnClosed:
		a.ledger.connClosed(m.Conn)
		a.connClosed(m)
	case *messages.SessionClosed:
		a.ledger.sessionsClosed(m.Session)
		a.core.SessionClosed(m)
	case stage.SessionsMoved:
		a.core.sessionsMoved(m)
	case stage.HoldWrites, stage.CatchUp, failover.Reconnects, failover.Abandoned, stage.Relink, stage.Resubmitted:
		a.changeLeader(ctx)
	case *messages.SessionsExpired:
		m = a.core.stillExpired(m, a.env.Clock.MonoUs())
		a.ledger.sessionsClosed(m.Sessions...)
		a.noteExpired(m.Sessions)
		a.core.Expired(m)
	case *messages.UpgradeRefused:
		a.core.UpgradeRejected(m)
	case stage.ReportLocalSessions:
		a.core.Locals()
	case engine.Drained:
		a.keep()
		a.flush(ctx)
		a.stalled(ctx)
	default:
		a.throttled(ctx)
	}
}

// guardCodecs rejects the writes whose codec this server lacks, so that it refuses the codec's subtree for writes as well as for reads.
// On a leader, prep checks them.
func (a *requestActor) guardCodecs(items []messages.Request) {
	isWrite := func(r messages.Request) bool { return r.Op.IsWrite() }
	if a.env.Role == stage.RoleLeader || a.env.Role == stage.RoleStandalone || !slices.ContainsFunc(items, isWrite) {
		return
	}
	a.env.Tree.ReadSystem(func(t *tree.Tree) {
		for i := range items {
			if !items[i].Op.IsWrite() {
				continue
			}
			if by := a.codecs(t, &items[i]); by != nil {
				items[i] = stage.RejectedBy(&items[i], messages.ErrSystemError, by)
			}
		}
	})
}

func (a *requestActor) reported(conn messages.ConnID) bool {
	stats := a.env.Conns.Stats(conn)
	return stats != nil && stats.Reported.Load()
}

// changeLeader handles the steps of a change of leader. Before each step, the requests that were read so far go to the commit processor.
func (a *requestActor) changeLeader(ctx actor.Context) {
	a.flush(ctx)
	switch m := ctx.Message().(type) {
	case stage.HoldWrites:
		a.core.Hold()
	case stage.CatchUp:
		a.logDetached(a.core.catchUp(m))
		a.flush(ctx)
	case failover.Reconnects:
		for _, ask := range m.Items {
			a.core.revalidateAgain(ask)
		}
	case failover.Abandoned:
		for _, c := range m.Conns {
			a.core.detach(c)
		}
		a.logDetached(m.Conns)
	case stage.Relink:
		a.env.Relink(m)
		a.core.notify = runsStagesBeforePrep(a.env)
		a.core.oneStep = a.env.LeaderTakesReconnects
		if touches := a.core.touches(a.reported); len(touches.Sessions) > 0 && m.Role != stage.RoleLeader {
			ctx.Send(a.env.Leader, touches)
		}
		a.core.Resubmit()
		ctx.Send(a.env.Commit, stage.Resubmit{})
	case stage.Resubmitted:
		a.core.forgetReconnects(func(c messages.ConnID) bool { return a.env.Conns.PID(c) == nil })
		a.core.Resubmitted()
		a.forgetLostSessions()
	}
}

// logDetached writes one line for each reason.
func (a *requestActor) logDetached(conns []failover.AbandonedConn) {
	counts := map[string]int{}
	for _, c := range conns {
		counts[c.Reason]++
	}
	for _, reason := range slices.Sorted(maps.Keys(counts)) {
		a.env.Log.Info().Int("connections", counts[reason]).Msg("closing connections after a change of leader: " + reason)
	}
}

// keep saves the state from which the next pipeline continues.
func (a *requestActor) keep() {
	a.kept.nextSession.Store(int64(a.core.nextID))
	a.kept.lastRequest.Store(uint64(a.core.lastRequest))
	a.env.Metrics.LocalSessions.Store(int64(a.core.locals.count()))
	a.publishSessions()
}

// flushEarly sends the current batch if it already contains enough writes.
func (a *requestActor) flushEarly(ctx actor.Context) {
	if w := a.core.writes; w != nil && len(w.Items) >= stage.EarlyBatch {
		a.keep()
		a.flush(ctx)
	}
}

func (a *requestActor) flush(ctx actor.Context) {
	out := a.core.Flush()
	if len(out) > 0 {
		stamp(out, a.env.Clock.MonoUs())
	}
	a.env.Dispatch(ctx, nil, out)
	a.core.Sent(out)
}

// stamp sets the send time of the requests in the outbox, so that the next stages can measure their queueing time.
func stamp(out messages.Outbox, now int64) {
	for i := range out {
		if m, ok := out[i].Msg.(*messages.Requests); ok {
			m.Sent = now
		}
	}
}
