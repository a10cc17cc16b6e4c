package connection

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// Suspend makes a listener's connections wait for a new leader, until the next stage.Relink. They forward no request meanwhile, not even a
// ping, because any reply would make the client believe that its session is safe. Handshakes wait too, also those of new connections.
type Suspend struct {
	// Remaining returns how long a connection with the given session timeout may wait before it calls Remaining again. If the result is
	// not positive, the connection is closed. It is called on any goroutine.
	Remaining func(sessionTimeout time.Duration) time.Duration
	// Handshake replaces Remaining for a connection whose connect request has had no answer for some time. If it is nil, such a
	// connection is closed immediately.
	Handshake func(sessionTimeout, unanswered time.Duration) time.Duration
}

// SetLease sets the server's lease; see engine.Lease.Set.
func SetLease(rt *engine.Runtime, untilUs int64) { rt.Lease.Set(untilUs) }

type leaseChanged struct{}

// mayAnswer reports whether the connection may forward requests and answer the handshake. If not, a later message ends the wait.
func (a *connActor) mayAnswer() bool {
	w := &a.core.wait
	if !w.active() && a.leaseLapsed() {
		a.rt.Lease.Notify(func() { a.socket.post(leaseChanged{}) })
		if a.leaseLapsed() {
			w.state = awaitsLease
			a.checkLease()
		}
	}
	return !w.active()
}

// leaseLapsed reads the clock only if no input has just been read. The time of that input is later than the arrival of every request.
func (a *connActor) leaseLapsed() bool {
	now := a.readUs
	if now == 0 {
		now = a.rt.Clock.MonoUs()
	}
	return !a.core.opts.ReadOnly && (a.rt.Lease.Lapsed(now) || (a.needsLease() && !a.lease.lasts(now/1000)))
}

func (a *connActor) stopWaiting(reason string) {
	log := a.rt.Log.With().Str("component", "connection").Logger()
	engine.Limited(a.rt).On(&log, zerolog.WarnLevel, reason).Stringer("session", a.core.session).Str("client", a.stats.Remote).
		Msg("disconnecting the client: " + reason)
	a.core.close(messages.EndNotServing, reason, true)
}

func (a *connActor) changeLeader(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case Suspend:
		a.suspendLease()
		a.core.wait.suspend(m)
		a.awaitLeader()
	case *suspension:
		if m == a.core.wait.suspension {
			a.awaitLeader()
		}
	case stage.Relink:
		a.links = m.Links
		a.core.leaderEpoch = m.Links.LeaderEpoch
		a.core.wait.end()
		a.resumeLease(ctx)
	}
}

// awaitLeader closes a suspended connection whose time is up, and otherwise schedules the next check. A connection that has not requested
// a session needs no leader, because it may still carry a four-letter word or an operator's login.
func (a *connActor) awaitLeader() {
	if a.core.operator || a.socket.closed() {
		a.core.wait.end()
		return
	}
	var wait time.Duration
	switch {
	case a.core.session != 0:
		wait = a.sessionWait()
	case a.core.phase == phaseWaiting:
		wait = a.handshakeWait()
	}
	if wait > 0 {
		s := a.core.wait.suspension
		s.timer = a.socket.postAfter(wait, s)
	}
}

func (a *connActor) sessionWait() time.Duration {
	wait := a.core.wait.suspension.Remaining(time.Duration(a.core.timeout) * time.Millisecond)
	if wait <= 0 {
		a.stopWaiting("no new leader within failover.holdClients or half of the session timeout")
	}
	return wait
}

func (a *connActor) handshakeWait() (wait time.Duration) {
	if r, limit := a.core.asked, a.core.wait.suspension.Handshake; limit != nil {
		wait = limit(time.Duration(r.timeout)*time.Millisecond, time.Duration(a.rt.Clock.MonoUs()-r.atUs)*time.Microsecond)
	}
	if wait <= 0 {
		a.core.notNow(messages.EndNotServing, "the server is looking for a leader")
	}
	return wait
}
