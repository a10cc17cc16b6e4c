package connection

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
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

// suspension is the state of a suspended connection. It is also the message of its own timer.
type suspension struct {
	Suspend
	timer engine.Timer // nil until the client has sent a connect request
}

// maxSuspendedRequests is the number of waiting requests at which a suspended connection stops reading. Until then it notices when its
// client leaves.
const maxSuspendedRequests = 64

func (a *connActor) changeLeader(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case Suspend:
		a.endSuspension()
		a.suspended = &suspension{Suspend: m}
		a.awaitLeader(ctx)
	case *suspension:
		if m == a.suspended {
			a.awaitLeader(ctx)
		}
	case stage.Relink:
		a.relinked(ctx, m)
	}
}

// awaitLeader closes a suspended connection whose time is up, and otherwise schedules the next check. A connection that has not requested
// a session needs no leader, because it may still carry a four-letter word or an operator's login.
func (a *connActor) awaitLeader(ctx actor.Context) {
	if a.core.operator || a.stopping {
		a.suspended = nil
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
		s, self, root := a.suspended, ctx.Self(), a.rt.System.Root
		s.timer = a.rt.Clock.After(wait, func() { root.Send(self, s) })
	}
}

func (a *connActor) sessionWait() time.Duration {
	wait := a.suspended.Remaining(time.Duration(a.core.timeout) * time.Millisecond)
	if wait <= 0 {
		const reason = "no new leader within failover.holdClients or half of the session timeout"
		log := a.rt.Log.With().Str("component", "connection").Logger()
		engine.Limited(a.rt).On(&log, zerolog.WarnLevel, reason).Stringer("session", a.core.session).Msg("disconnecting the client: " + reason)
		a.core.close(reason, true)
	}
	return wait
}

func (a *connActor) handshakeWait() (wait time.Duration) {
	if r, limit := a.core.asked, a.suspended.Handshake; limit != nil {
		wait = limit(time.Duration(r.timeout)*time.Millisecond, time.Duration(a.rt.Clock.MonoUs()-r.atUs)*time.Microsecond)
	}
	if wait <= 0 {
		a.core.notNow("the server is looking for a leader")
	}
	return wait
}

func (a *connActor) endSuspension() {
	if s := a.suspended; s != nil && s.timer != nil {
		s.timer.Stop()
	}
	a.suspended = nil
}

// waitsForLeader reports whether the connection is suspended or has found the lease lapsed.
func (a *connActor) waitsForLeader() bool { return a.suspended != nil || a.awaitsLease }

// suspendedInputFull reports whether a connection that waits for a leader or the lease holds enough requests to stop reading.
func (a *connActor) suspendedInputFull() bool {
	return a.waitsForLeader() && a.core.batch != nil && len(a.core.batch.Items) >= maxSuspendedRequests
}
