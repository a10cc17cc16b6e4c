package session_test

import (
	"encoding/binary"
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
	"github.com/troupekeeper/troupe/persistence/tree"
)

const (
	tick    = 2 * time.Second
	timeout = 20 * tick
	id      = messages.SessionID(9)
)

// reporting is the path of a client's activity: its connection, the trackers of a learner, and the leader's tracker.
type reporting struct {
	clock                *actortest.Clock
	steps                *actortest.Steps
	root                 *actor.RootContext
	conn                 *connection.Conn
	entry, learner, lead *actor.PID
	expired              time.Duration // when the leader asked prep to close the session; 0 until then
	reports              int
}

// newReporting returns a session that has just been opened. The leader's heartbeats start after the given delay.
func newReporting(t *testing.T, role stage.Role, localSessions bool, firstHeartbeat time.Duration) *reporting {
	r := &reporting{clock: actortest.NewClock(), steps: actortest.NewSteps()}
	rt := engine.NewRuntime(engine.World{Clock: r.clock, Dispatchers: r.steps, Fatal: func(err error) { t.Error(err) }})
	r.root = rt.System.Root
	options := stage.DefaultOptions()
	options.Conn.TickMs, options.Conn.PromptTouches = tick.Milliseconds(), true
	spawn := func(newTracker func(*stage.Env) actor.Actor, role stage.Role, links stage.Links) *actor.PID {
		env := &stage.Env{Runtime: rt, Links: links, Options: &options, Role: role, Tree: tree.NewShared(tree.New())}
		return r.root.Spawn(rt.SharedProps("sessions", func() actor.Actor { return newTracker(env) }))
	}
	prep := actortest.Hearer(func(any) { r.expired = r.now() }).At(rt.System, "prep")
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

	ms := int32(timeout.Milliseconds())
	r.root.Send(r.lead, &messages.SessionOpened{Session: id, Timeout: ms})
	r.conn = connection.NewConn(1, "127.0.0.1:4000", options.Conn, actortest.Auth(t), func() messages.Zxid { return 0 })
	r.receive((&jute.ConnectRequest{Timeout: ms, Password: make([]byte, messages.PasswordLength)}).Append(nil))
	r.send(r.conn.SessionReady(&messages.SessionReady{Conn: 1, Session: id, Timeout: ms}, r.clock.MonoUs()))
	return r
}

func (r *reporting) now() time.Duration { return time.Duration(r.clock.MonoUs()) * time.Microsecond }

func (r *reporting) settle() { r.steps.Settle() }

func (r *reporting) heartbeat() {
	r.root.Send(r.learner, session.TakeTouches{})
	r.clock.After(tick/2, r.heartbeat)
}

func (r *reporting) receive(frame []byte) {
	r.send(r.conn.Bytes(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...), r.clock.MonoUs()))
}

func (r *reporting) send(out messages.Outbox) {
	for _, s := range out {
		if s.Slot == messages.SlotSessions {
			r.root.Send(r.entry, s.Msg)
		}
	}
	r.settle()
}

func (r *reporting) pingAfter(silence time.Duration) {
	r.clock.Advance(silence, r.settle)
	r.receive(jute.AppendRequestHeader(nil, jute.RequestHeader{Xid: messages.XidPing, Op: messages.OpPing}))
}

func TestSessionOnALearnerLastsForItsWholeTimeout(t *testing.T) {
	const interval = timeout / jute.TouchesPerTimeout
	for name, silences := range map[string][]time.Duration{
		"a ping that causes no report": {interval - time.Millisecond},
		"a ping at the last moment":    {timeout - time.Millisecond},
		"one after the other":          {interval - time.Millisecond, timeout - time.Millisecond},
	} {
		for i := range 80 { // the client, the heartbeats and the leader's ticks are in various phases
			offset, firstHeartbeat := time.Duration(i%20)*tick/20, time.Duration(i/20)*tick/8+time.Millisecond
			r := newReporting(t, []stage.Role{stage.RoleFollower, stage.RoleObserver}[i%2], i%3 == 0, firstHeartbeat)
			r.pingAfter(2*tick + offset)
			for _, silence := range silences {
				r.pingAfter(silence)
			}
			last := r.now()
			r.clock.Advance(2*timeout, r.settle)
			if lasted := r.expired - last; lasted < timeout || lasted > timeout+tick+tick/2+interval {
				t.Fatalf("%s, phase %d: a session with a timeout of %v expires %v after its last ping", name, i, timeout, lasted)
			}
		}
	}
}

// The touch before a local session's upgrade has gone to the local tracker, and the connection does not repeat it for a while.
func TestLeaderAllowsForUnreportedActivityOfANewSession(t *testing.T) {
	r := newReporting(t, stage.RoleFollower, false, time.Hour)
	r.clock.Advance(tick-time.Millisecond, r.settle)
	r.root.Send(r.lead, &messages.SessionOpened{Session: id, Timeout: int32(timeout.Milliseconds())})
	r.settle()
	earliest := r.now() + timeout + timeout/jute.TouchesPerTimeout
	r.clock.Advance(2*timeout, r.settle)
	if r.expired < earliest {
		t.Errorf("the session expires at %v, want %v or later", r.expired, earliest)
	}
}

func TestRegularPingsAreReportedOnlyWithHeartbeats(t *testing.T) {
	r := newReporting(t, stage.RoleFollower, false, time.Hour)
	r.pingAfter(timeout / 3)
	r.pingAfter(timeout / 2)
	if r.reports != 0 {
		t.Errorf("the learner has sent %d reports without a heartbeat", r.reports)
	}
}
