package session_test

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/persistence/tree"
)

const (
	tick    = 2 * time.Second
	timeout = 20 * tick
)

// reporting is the path of clients' activity: from their connections through the trackers of a learner to the leader's tracker.
type reporting struct {
	t                    *testing.T
	clock                *actortest.Clock
	steps                *actortest.Steps
	root                 *actor.RootContext
	options              stage.ConnOptions
	entry, learner, lead *actor.PID
	expired              map[messages.SessionID]time.Duration // when the leader asked prep to close each session
	reports              int
	runtimes             map[stage.Role]*engine.Runtime
}

// newReporting starts the trackers. The leader's heartbeats start after the given delay.
func newReporting(t *testing.T, role stage.Role, localSessions bool, firstHeartbeat time.Duration) *reporting {
	r := &reporting{t: t, clock: actortest.NewClock(), steps: actortest.NewSteps(), expired: map[messages.SessionID]time.Duration{}}
	rt := engine.NewRuntime(engine.World{Clock: r.clock, Dispatchers: r.steps, Fatal: func(err error) { t.Error(err) }})
	r.root = rt.System.Root
	r.runtimes = map[stage.Role]*engine.Runtime{stage.RoleLeader: rt, role: engine.NewRuntime(rt.World)}
	options := stage.DefaultOptions()
	options.Conn.TickMs, options.Conn.PromptTouches = tick.Milliseconds(), true
	r.options = options.Conn
	spawn := func(newTracker func(*stage.Env) actor.Actor, role stage.Role, links stage.Links) *actor.PID {
		env := &stage.Env{Runtime: r.runtimes[role], Links: links, Options: &options, Role: role, Tree: tree.NewShared(tree.New())}
		return r.root.Spawn(rt.SharedProps("sessions", func() actor.Actor { return newTracker(env) }))
	}
	prep := actortest.Hearer(func(msg any) {
		for _, request := range msg.(*messages.Requests).Items {
			r.expired[request.Session] = r.now()
		}
	}).At(rt.System, "prep")
	r.lead = spawn(session.NewTracker, stage.RoleLeader, stage.Links{Writes: prep})
	link := actortest.Hearer(func(msg any) {
		r.reports++
		r.root.Send(r.lead, msg)
	}).At(rt.System, "link")
	r.learner = spawn(session.NewLearnerTracker, role, stage.Links{Leader: link})
	r.entry = r.learner
	if localSessions {
		request := actortest.Hearer(func(any) {}).At(rt.System, "request")
		r.entry = spawn(session.NewLocalTracker, role, stage.Links{Sessions: r.learner, Request: request})
	}
	r.clock.After(firstHeartbeat, r.heartbeat)
	return r
}

func (r *reporting) now() time.Duration { return time.Duration(r.clock.MonoUs()) * time.Microsecond }

func (r *reporting) settle() { r.steps.Settle() }

func (r *reporting) heartbeat() {
	r.root.Send(r.learner, session.TakeTouches{})
	r.clock.After(tick/2, r.heartbeat)
}

func (r *reporting) open(id messages.SessionID) {
	r.root.Send(r.lead, &messages.SessionOpened{Session: id, Timeout: int32(timeout.Milliseconds())})
	r.settle()
}

// client opens a session that pings after each of the silences, and returns the time of its last ping. The clock of its connection is ahead
// of the leader's by skew.
func (r *reporting) client(id messages.SessionID, skew time.Duration, silences ...time.Duration) (last time.Duration) {
	conn := connection.NewConn(1, "127.0.0.1:4000", r.options, actortest.Auth(r.t), func() messages.Zxid { return 0 })
	nowUs := func() int64 { return (r.now() + skew).Microseconds() }
	send := func(out messages.Outbox) {
		for _, s := range out {
			if s.Slot == messages.SlotSessions {
				r.root.Send(r.entry, s.Msg)
			}
		}
	}
	receive := func(frame []byte) { send(conn.Bytes(frame, nowUs())) }
	ms := int32(timeout.Milliseconds())
	r.open(id)
	receive(jutetest.Frame(new(jutetest.NewSessionRequest(timeout)).Append(nil)))
	send(conn.SessionReady(&messages.SessionReady{Conn: 1, Session: id, Timeout: ms}, nowUs()))
	for _, silence := range silences {
		last += silence
		r.clock.After(last, func() { receive(jutetest.Ping()) })
	}
	return r.now() + last
}

func TestSessionOnALearnerLastsForItsWholeTimeout(t *testing.T) {
	const interval = timeout / jute.TouchesPerTimeout
	const unreported, lastMoment = interval - time.Millisecond, timeout - time.Millisecond
	for i := range 4 { // the heartbeats, the clients and the ticks of both servers are in various phases
		r := newReporting(t, []stage.Role{stage.RoleFollower, stage.RoleObserver}[i/2], i%2 == 0, time.Duration(1+2*i)*tick/20)
		var lastPings []time.Duration
		for offset := 2 * tick; offset < 3*tick; offset += tick / 10 {
			for skew := tick / 8; skew < tick; skew += tick / 4 {
				for _, silences := range [][]time.Duration{{offset, unreported}, {offset, lastMoment}, {offset, unreported, lastMoment}} {
					lastPings = append(lastPings, r.client(messages.SessionID(len(lastPings)+1), skew, silences...))
				}
			}
		}
		r.clock.Advance(3*timeout, r.settle)
		for n, last := range lastPings {
			if lasted := r.expired[messages.SessionID(n+1)] - last; lasted < timeout || lasted > timeout+tick+tick/2+interval {
				t.Fatalf("phase %d: session %d has a timeout of %v and expires %v after its last ping", i, n+1, timeout, lasted)
			}
		}
	}
}

// The touch before a local session's upgrade has gone to the local tracker, and the connection does not repeat it for a while.
func TestLeaderAllowsForUnreportedActivityOfANewSession(t *testing.T) {
	r := newReporting(t, stage.RoleFollower, false, time.Hour)
	r.clock.Advance(tick-time.Millisecond, r.settle)
	r.open(1)
	earliest := r.now() + timeout + timeout/jute.TouchesPerTimeout
	r.clock.Advance(2*timeout, r.settle)
	if r.expired[1] < earliest {
		t.Errorf("the session expires at %v, want %v or later", r.expired[1], earliest)
	}
}

func TestRegularPingsAreReportedOnlyWithHeartbeats(t *testing.T) {
	r := newReporting(t, stage.RoleFollower, false, time.Hour)
	r.clock.Advance(r.client(1, 0, timeout/3, timeout/2)+tick, r.settle)
	if r.reports != 0 {
		t.Errorf("the learner has sent %d reports without a heartbeat", r.reports)
	}
}

func TestOverloadPostponesExpiryForALimitedTime(t *testing.T) {
	const short, limit = 2 * tick, 30 * time.Second
	for _, role := range []stage.Role{stage.RoleLeader, stage.RoleFollower} {
		for _, c := range []struct{ timeout, overload, touch, want, linger time.Duration }{
			{timeout: timeout, overload: 3 * timeout, want: timeout + limit},
			{timeout: short, overload: timeout, want: 4 * short},
			{timeout: short, overload: timeout, touch: 3 * short, want: 7 * short},
			{timeout: timeout, overload: timeout + 5*tick, want: timeout + 6*tick, linger: 3 * time.Second},
			{timeout: timeout, overload: timeout / 2, want: timeout},
		} {
			r := newReporting(t, stage.RoleFollower, false, tick/4)
			start := r.now()
			r.root.Send(r.lead, &messages.SessionOpened{Session: 1, Timeout: int32(c.timeout.Milliseconds())})
			r.settle()
			for at := time.Second; at <= c.overload; at += time.Second {
				r.clock.After(at, r.runtimes[role].NoteOverload)
			}
			r.clock.After(c.touch, func() { r.root.Send(r.learner, &messages.Touch{Session: 1}) })
			r.clock.Advance(3*timeout, r.settle)
			if lasted := r.expired[1] - start; lasted < c.want || lasted > c.want+2*tick+c.linger {
				t.Errorf("%v, %+v: the session has lasted for %v", role, c, lasted)
			}
		}
	}
}

func TestUnansweredRenewalsAreLimited(t *testing.T) {
	r := newReporting(t, stage.RoleFollower, false, time.Hour)
	var sent []messages.SessionTouch
	election := actortest.Hearer(func(msg any) { sent = append(sent, msg.(*messages.LeaseRenewal).Touches...) })
	session.RenewalsOf(r.runtimes[stage.RoleFollower]).Election.Store(election.At(r.root.ActorSystem(), "election"))
	expect := func(want int) {
		t.Helper()
		sent = nil
		for range 5000 {
			r.root.Send(r.learner, messages.SessionTouch{Session: 1})
		}
		r.settle()
		if len(sent) != want {
			t.Fatalf("the learner has sent %d requests, want %d", len(sent), want)
		}
	}
	expect(4096)
	r.root.Send(r.learner, &messages.LeaseRenewal{GrantedTo: 1, Touches: sent[:100]})
	expect(100)
	r.clock.Advance(time.Second, r.settle)
	expect(4096)
}

func TestReconnectsWithoutARequiredLoginDoNotKeepASession(t *testing.T) {
	for _, required := range [][]string{nil, {"sasl"}} {
		r := newReporting(t, stage.RoleFollower, false, time.Hour)
		rt, options := r.runtimes[stage.RoleLeader], stage.DefaultOptions()
		options.Conn.TickMs, options.Conn.RequireScheme = tick.Milliseconds(), required
		var accepted, expired time.Duration
		next := actortest.Hearer(func(msg any) {
			if answer, ok := msg.(*messages.Revalidated); !ok {
				expired = r.now()
			} else if answer.Valid {
				accepted = r.now()
			}
		}).At(rt.System, "next")
		links := stage.Links{Writes: next, Request: next}
		env := &stage.Env{Runtime: rt, Links: links, Options: &options, Role: stage.RoleStandalone, Tree: tree.NewShared(tree.New())}
		r.lead = r.root.Spawn(rt.SharedProps("sessions", func() actor.Actor { return session.NewTracker(env) }))
		r.open(1)
		for range 2*timeout/tick + 2 {
			r.root.Send(r.lead, &messages.Revalidate{Session: 1, Timeout: int32(timeout.Milliseconds())})
			r.clock.Advance(tick, r.settle)
		}
		if (expired != 0) != (required != nil) || (expired != 0 && expired < accepted+timeout) {
			t.Errorf("required %v: the last reconnect is accepted at %v, and the session expires at %v", required, accepted, expired)
		}
	}
}
