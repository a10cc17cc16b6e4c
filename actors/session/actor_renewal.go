package session

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// A connection whose lease is overdue (actors/connection/session_lease.go) sends its last touch as a messages.SessionTouch, and gets it
// back if the session is alive. The reply takes the same path in reverse:
//
//	connection → learner's tracker → election actor ── election link ──→ election actor → leader's tracker
//
// The election link carries no data, and it is dialed again after a short silence. Requests and replies may be lost, and a leader without a
// failure detector gets none.

// A learner drops further requests while maxUnanswered have no reply, so that their repetitions cannot overflow the election link. It
// takes them for lost after unansweredMs.
const maxUnanswered, unansweredMs = 4096, 500

// Renewals connects a server's sessions with its election links.
type Renewals struct {
	// Election and Tracker pass each other a *messages.LeaseRenewal. Each is nil while there is no such actor.
	Election, Tracker atomic.Pointer[actor.PID]
	// Unavailable is true if this server's leader grants no renewals.
	Unavailable atomic.Bool
}

// renewalQueue holds a learner's requests until its tracker's mailbox is empty.
type renewalQueue struct {
	touches    []messages.SessionTouch
	unanswered int
	countedAt  int64 // when unanswered was last reset, in monotonic milliseconds
}

func (q *renewalQueue) add(t messages.SessionTouch, now int64) {
	if now-q.countedAt >= unansweredMs {
		q.unanswered, q.countedAt = len(q.touches), now
	}
	if q.unanswered < maxUnanswered {
		q.touches = append(q.touches, t)
		q.unanswered++
	}
}

// RenewalsOf returns the Renewals of a server.
func RenewalsOf(rt *engine.Runtime) *Renewals {
	return engine.Shared(rt, func() *Renewals { return &Renewals{} })
}

func sendRenewal(ctx actor.Context, env *stage.Env, m *messages.LeaseRenewal) {
	if election := RenewalsOf(env.Runtime).Election.Load(); election != nil {
		ctx.Send(election, m)
	}
}

func grant(ctx actor.Context, env *stage.Env, t messages.SessionTouch) {
	if conn := env.Conns.PID(t.Conn); conn != nil {
		ctx.Send(conn, t)
	}
}

func (a *learnerTrackerActor) requestRenewals(ctx actor.Context) {
	if len(a.overdue.touches) > 0 {
		sendRenewal(ctx, a.env, &messages.LeaseRenewal{SentMs: engine.MonoMs(a.env.Clock), Touches: a.overdue.touches})
		a.overdue.touches = nil
	}
}

func (a *learnerTrackerActor) renewed(ctx actor.Context, m *messages.LeaseRenewal) {
	if m.GrantedTo == 0 {
		return // the sender takes this server for its leader
	}
	a.overdue.unanswered = max(a.overdue.unanswered-len(m.Touches), 0)
	for _, t := range m.Touches {
		grant(ctx, a.env, t)
	}
}

// renewOwn handles the request of a connection of this server.
func (a *trackerActor) renewOwn(ctx actor.Context, t messages.SessionTouch) {
	if a.wheel.Alive(t.Session) {
		a.placed(ctx)(a.wheel.Touch(t.Session, t.AtMs))
		t.AtMs = min(t.AtMs, a.quorumAt())
		grant(ctx, a.env, t)
	} else {
		a.passOn(ctx)
	}
}

// renew handles a learner's request. A touch counts from its own time, so repeated requests do not extend the session of a dead client.
func (a *trackerActor) renew(ctx actor.Context, m *messages.LeaseRenewal) {
	if m.GrantedTo != 0 {
		return // this server has requested it in an earlier role
	}
	// The offset between the clocks includes the request's delay, which lengthens the session and shortens the lease.
	quorumAt := a.quorumAt()
	offset := a.now() - m.SentMs
	reply := &messages.LeaseRenewal{GrantedTo: m.From}
	for _, t := range m.Touches {
		if a.wheel.Alive(t.Session) {
			a.placed(ctx)(a.wheel.touchRemote(t.Session, min(t.AtMs, m.SentMs)+offset))
			t.AtMs = min(t.AtMs, quorumAt-offset)
			reply.Touches = append(reply.Touches, t)
		}
	}
	sendRenewal(ctx, a.env, reply)
}

// quorumAt returns a time before which no other tracker has taken over this tracker's sessions.
func (a *trackerActor) quorumAt() int64 {
	if a.local || a.env.Lease.Confirmed() == 0 {
		return a.now()
	}
	return a.env.Lease.TouchesConfirmed() / 1000
}
