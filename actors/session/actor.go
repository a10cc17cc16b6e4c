package session

import (
	"bytes"
	"slices"
	"strconv"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// trackerActor is the session tracker: the mailbox of the Wheel and the parent of its expiry buckets. Its state comes from
// the tree: when it starts, or restarts after a failure, every session gets its whole timeout again.
type trackerActor struct {
	actor.SupervisorStrategy
	env     *stage.Env
	wheel   *Wheel
	buckets map[int64]*actor.PID // buckets whose deadline is still to come
	numbers map[string]int64     // bucket numbers by child, until the child has stopped
	timer   engine.Timer
	local   bool // it tracks the sessions that only this server knows

	postponeUntil int64 // monotonic milliseconds; see postpone.go
}

type (
	wheelTick struct{}
)

// NewTracker makes the session tracker of a leader, or of a server that runs alone. It expires sessions.
func NewTracker(env *stage.Env) actor.Actor { return newTracker(env, false) }

// NewLocalTracker makes the tracker of sessions that only this server knows. Touches of all sessions come to it first, and
// it passes on those of others. Its state comes from the request processor.
func NewLocalTracker(env *stage.Env) actor.Actor { return newTracker(env, true) }

func newTracker(env *stage.Env, local bool) *trackerActor {
	a := &trackerActor{env: env, local: local, buckets: map[int64]*actor.PID{}, numbers: map[string]int64{}}
	a.SupervisorStrategy = engine.NewSupervisor(env.Runtime, func(*actor.PID) engine.FailureClass { return engine.Rebuildable },
		func(_ *actor.PID, reason any) { panic(reason) }) // too many failures: the tracker fails as well
	return a
}

// HandleFailure ends the sessions of a bucket that has failed at its deadline. That bucket isn't restarted.
func (a *trackerActor) HandleFailure(system *actor.ActorSystem, parent actor.Supervisor, child *actor.PID,
	stats *actor.RestartStatistics, reason, message any,
) {
	bucket, ok := a.numbers[child.Id]
	if ok && a.wheel.Called(bucket) {
		a.env.Metrics.PrivateStops.Inc()
		parent.StopChildren(child)
		a.expire(a.wheel.Members(bucket))
		return
	}
	a.SupervisorStrategy.HandleFailure(system, parent, child, stats, reason, message)
}

// Receive implements actor.Actor.
func (a *trackerActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx)
	case *messages.Touch:
		a.touch(ctx, m)
	case *messages.Touches:
		a.touches(ctx, m)
	case Postpone:
		a.placed(ctx)(a.wheel.postponeOne(m.Session, a.now()))
	case *messages.Revalidate:
		a.revalidate(ctx, m)
	case *messages.SessionOpened:
		a.open(ctx, m.Session, m.Timeout, a.now())
	case TakeTouches, *messages.Pong:
		a.passOn(ctx)
	case messages.SessionTouch:
		a.renewOwn(ctx, m)
	case *messages.LeaseRenewal:
		a.renew(ctx, m)
	case *messages.SessionClosed:
		a.wheel.Close(m.Session)
	case wheelTick:
		a.tick(ctx)
	case expired: // if the tracker has restarted since the deadline, it has given the sessions a new timeout
		a.expire(slices.DeleteFunc(m.sessions, a.wheel.Alive))
	case *messages.SessionQuery:
		report := a.wheel.Report()
		ctx.Respond(&report)
	case stage.Relink:
		a.env.Relink(m)
	case *actor.Terminated:
		delete(a.numbers, m.Who.Id)
	case *actor.Stopping, *actor.Restarting:
		if _, panicked := m.(*actor.Restarting); panicked && a.local {
			reportAll(ctx, a.env)
		}
		RenewalsOf(a.env.Runtime).Tracker.CompareAndSwap(ctx.Self(), nil)
		if a.timer != nil {
			a.timer.Stop()
		}
	default:
		a.env.Unexpected(ctx, &a.env.Log)
	}
}

func (a *trackerActor) now() int64 { return engine.MonoMs(a.env.Clock) }

func (a *trackerActor) start(ctx actor.Context) {
	now := a.now()
	a.wheel = NewWheel(a.env.Options.Conn.TickMs, now)
	a.arm(ctx)
	if a.local {
		ctx.Send(a.env.Request, stage.ReportLocalSessions{})
		return
	}
	RenewalsOf(a.env.Runtime).Tracker.Store(ctx.Self())
	var sessions []messages.SessionInfo
	a.env.Tree.Peek(func(t *tree.Tree) { sessions = t.Sessions() })
	for _, s := range sessions {
		a.open(ctx, s.Session, s.Timeout, now)
	}
}

// open starts to track a session. On a leader this counts as a report from another member, because the session's last touch may have come
// before it: to an earlier tracker, or to the local tracker before an upgrade.
func (a *trackerActor) open(ctx actor.Context, id messages.SessionID, timeout int32, now int64) {
	if !a.local && a.env.Role == stage.RoleLeader {
		now += unreported(timeout)
	}
	a.placed(ctx)(a.wheel.Open(id, timeout, now))
}

func (a *trackerActor) touch(ctx actor.Context, m *messages.Touch) {
	if a.local && !a.wheel.Alive(m.Session) && a.env.Role != stage.RoleReadOnly {
		ctx.Send(a.env.Sessions, m)
		return
	}
	a.placed(ctx)(a.wheel.Touch(m.Session, m.Now))
}

// passOn forwards the current message from the tracker of local sessions to that of the global ones.
func (a *trackerActor) passOn(ctx actor.Context) {
	if a.local && a.env.Role != stage.RoleReadOnly {
		ctx.Send(a.env.Sessions, ctx.Message())
	}
}

// expire ends sessions whose clients were silent for too long.
func (a *trackerActor) expire(ids []messages.SessionID) {
	if a.local {
		a.env.System.Root.Send(a.env.Request, &messages.SessionsExpired{Sessions: ids})
		return
	}
	for _, id := range ids {
		if s := a.wheel.sessions[id]; s != nil { // otherwise it has been closed in the meantime
			a.env.Metrics.Notify(engine.ClientEvent{Kind: engine.SessionCondemned, Session: id, Reason: messages.EndExpired, TimeoutMs: s.timeout})
		}
	}
	endSessions(a.env, ids)
}

func (a *trackerActor) arm(ctx actor.Context) {
	self, root := ctx.Self(), a.env.System.Root
	wait := time.Duration(a.wheel.NextTick(a.now())) * time.Millisecond
	a.timer = a.env.Clock.After(wait, func() { root.Send(self, wheelTick{}) })
}

func (a *trackerActor) tick(ctx actor.Context) {
	now := a.now()
	a.noticeOutage(now)
	if a.postponed(now) {
		a.placed(ctx)(a.wheel.postpone(now))
	}
	a.wheel.Tick(now)
	for _, bucket := range a.called() {
		ctx.Send(a.buckets[bucket], due{sessions: a.wheel.Members(bucket)})
		delete(a.buckets, bucket)
	}
	a.arm(ctx)
}

func (a *trackerActor) postponed(now int64) bool {
	return now < a.postponeUntil || a.env.OverloadedWithin(overloadLinger)
}

// noticeOutage postpones expiry while this leader has no contact with a quorum. That continues for as long as the outage has lasted,
// because TCP and clients double the pauses between their attempts.
func (a *trackerActor) noticeOutage(now int64) {
	if a.local || a.env.Lease.Confirmed() == 0 {
		return
	}
	cutOffMs := now - a.env.Lease.Confirmed()/1000
	if a.env.Lease.Lapsed(now*1000) || cutOffMs >= max(a.wheel.tick*2/3, minOutageMs) {
		a.postponeFor(max(cutOffMs, overloadLinger.Milliseconds()), now)
	}
}

// postponeFor adds a tick, because the cause may last until the next check or report.
func (a *trackerActor) postponeFor(ms, now int64) {
	a.postponeUntil = max(a.postponeUntil, now+ms+a.wheel.tick)
}

// called lists the buckets whose deadline has passed. Those without sessions are among them, as their actors must end too.
func (a *trackerActor) called() (numbers []int64) {
	for n := range a.buckets {
		if a.wheel.Called(n) {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers
}

// touches takes a learner's report about its clients.
func (a *trackerActor) touches(ctx actor.Context, m *messages.Touches) {
	now := a.now()
	for _, id := range m.Sessions {
		if id == overloadMark {
			a.postponeFor(overloadLinger.Milliseconds(), now)
		}
		a.placed(ctx)(a.wheel.touchRemote(id, now))
	}
}

// revalidate gives a live session its new timeout and reports whether the session lives. In an ensemble prep is also told
// which server owns the session now, before the client can ask anything there.
//
// The leader repeats the limit of actors/request/session_timeout.go, because a member may not have applied a new session yet.
func (a *trackerActor) revalidate(ctx actor.Context, m *messages.Revalidate) {
	valid := a.wheel.Alive(m.Session)
	answer := &messages.Revalidated{Server: m.Server, Conn: m.Conn, Session: m.Session, Timeout: m.Timeout, Ticket: m.Ticket}
	a.env.Tree.Peek(func(t *tree.Tree) {
		stored, known := t.Session(m.Session)
		if known && a.env.Role == stage.RoleLeader {
			answer.Timeout = min(m.Timeout, stored.Timeout)
		}
		if a.env.Role == stage.RoleLeader {
			valid = valid && known && bytes.Equal(stored.Password, m.Password)
		}
	})
	if now := a.now(); valid && len(a.env.Options.Conn.RequireScheme) > 0 {
		valid = a.wheel.mayReconnect(m.Session, now, a.postponed(now))
	}
	if answer.Valid = valid; valid {
		a.placed(ctx)(a.wheel.Open(m.Session, answer.Timeout, a.now()))
	}
	if a.env.Role == stage.RoleLeader && m.Server != a.env.Options.SessionServer {
		a.env.Metrics.Revalidate.Inc()
	}
	if a.env.Role != stage.RoleLeader {
		ctx.Send(a.env.Request, answer)
		return
	}
	if valid {
		ctx.Send(a.env.Writes, &messages.SessionOwnership{Session: m.Session, Server: m.Server})
	}
	ctx.Send(a.env.Member, answer)
}

// placed sees to it that the bucket of a session has an actor, which ends by itself after the deadline.
func (a *trackerActor) placed(ctx actor.Context) func(bucket int64, first bool) {
	return func(bucket int64, first bool) {
		if first && a.buckets[bucket] == nil {
			a.spawnBucket(ctx, bucket)
		}
	}
}

func (a *trackerActor) spawnBucket(ctx actor.Context, number int64) {
	props := a.env.SharedProps("bucket", func() actor.Actor { return &bucketActor{env: a.env} })
	pid, err := ctx.SpawnNamed(props, "bucket"+strconv.FormatInt(number, 10))
	if err != nil {
		panic(err) // a tracker uses a number once, and its children end with it
	}
	a.buckets[number] = pid
	a.numbers[pid.Id] = number
}
