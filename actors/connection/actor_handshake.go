package connection

import (
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// handshakeLate signals that the time for the handshake is over.
type handshakeLate struct{}

func (a *connActor) awaitSession() {
	a.handshake = a.socket.postAfter(a.core.opts.HandshakeTimeout, handshakeLate{})
}

// limitReattach ends the wait for an existing session in time for the client to try again before the session expires.
func (a *connActor) limitReattach(timeoutMs int32) {
	if limit := time.Duration(timeoutMs) * time.Millisecond / 2; limit < a.core.opts.HandshakeTimeout {
		a.handshake.Stop()
		a.core.opts.HandshakeTimeout = limit
		a.awaitSession()
	}
}

func (a *connActor) handshakeLate() {
	if engine.ComputesHandshake(a.socket.transport) { // the client waits for the server, which has many to serve
		a.awaitSession()
		return
	}
	if a.core.HandshakeTimeout() {
		a.rt.Metrics.SessionlessExpired.Inc()
	}
}

// continueHandshake takes the next step of the handshake, unless the connection has to wait for a leader.
func (a *connActor) continueHandshake(ctx actor.Context) {
	if a.core.phase != phaseWaiting {
		return
	}
	if s := a.core.wait.suspension; s != nil && s.timer == nil {
		a.awaitLeader()
	}
	if a.core.wait.step == nil || !a.mayAnswer() || a.awaitCatchUp() {
		return
	}
	step := a.core.wait.step
	a.core.wait.step = nil
	switch m := step.(type) {
	case *messages.Connect:
		if !a.core.refuseIfBehind() {
			ctx.Send(a.links.Entry(), m)
		}
	case *messages.SessionRefused:
		a.core.SessionRefused()
	case *messages.SessionReady:
		a.sessionReady(ctx, m)
	}
}

// catchUpTimeout limits the wait of a client that has seen more than this server, because another member may be able to serve it.
const catchUpTimeout = time.Second

// catchUpDue makes a connection compare its client's zxid with the tree again.
type catchUpDue struct{}

// awaitCatchUp reports whether the handshake waits for a transaction that its client has seen. The leader is asked only afterward. A
// question on a stalled link would otherwise take the session away from the member that the client has tried next.
func (a *connActor) awaitCatchUp() bool {
	if a.catchUpTimer != nil {
		return true
	}
	r := &a.core.asked
	r.catchingUp = false
	if !a.core.mayCatchUp() {
		return false
	}
	waited := time.Duration(a.rt.Clock.MonoUs()-r.atUs) * time.Microsecond
	if waited >= catchUpTimeout {
		return false
	}
	r.catchingUp = true
	a.catchUpTimer = a.socket.postAfter(min(max(waited/8, time.Millisecond), catchUpTimeout-waited), catchUpDue{})
	return true
}

func (a *connActor) sessionReady(ctx actor.Context, m *messages.SessionReady) {
	a.handshake.Stop()
	a.stats.Session.Store(int64(m.Session))
	a.stats.Timeout.Store(m.Timeout)
	a.stats.Reasons.Store(a.core.reasons)
	a.stats.Legacy.Store(a.core.legacy)
	a.stats.Aiozk.Store(a.core.aiozk)
	a.stats.ClickHouse.Store(a.core.keeper)
	a.startLease(m.Timeout)
	a.send(ctx, a.core.SessionReady(m, a.rt.Clock.MonoUs()))
}

// balancer is a connection's part in moving clients between members. It is an interface, because functions would cost allocations.
type balancer interface {
	// turnsAway reports whether to refuse this attempt to resume a session; see TurnAway.
	turnsAway(messages.SessionID) bool
	// foundKeeper is called when a request shows that the client knows Keeper's protocol.
	foundKeeper()
}

func (a *connActor) foundKeeper() { a.stats.ClickHouse.Store(true) }

// turnAways maps a session to the monotonic time, in microseconds, until which a server refuses its next reconnect.
type turnAways struct{ sync.Map }

func turnAwaysOf(rt *engine.Runtime) *turnAways {
	return engine.Shared(rt, func() *turnAways { return new(turnAways) })
}

// TurnAway is low-level server plumbing. It makes a server refuse the next attempt to resume a session, if that comes within d.
func TurnAway(rt *engine.Runtime, session messages.SessionID, d time.Duration) {
	all, untilUs := turnAwaysOf(rt), rt.Clock.MonoUs()+d.Microseconds()
	all.Store(session, untilUs)
	rt.Clock.After(d, func() { all.CompareAndDelete(session, untilUs) })
}

func (a *connActor) turnsAway(session messages.SessionID) bool {
	_, found := turnAwaysOf(a.rt).LoadAndDelete(session)
	return found
}
