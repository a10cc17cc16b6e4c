package connection

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

func (a *connActor) awaitSession(ctx actor.Context) {
	self, root := ctx.Self(), a.rt.System.Root
	a.handshake = a.rt.Clock.After(a.core.opts.HandshakeTimeout, func() { root.Send(self, handshakeLate{}) })
}

// limitReattach ends the wait for an existing session in time for the client to try again before the session expires.
func (a *connActor) limitReattach(ctx actor.Context, timeoutMs int32) {
	if limit := time.Duration(timeoutMs) * time.Millisecond / 2; limit < a.core.opts.HandshakeTimeout {
		a.handshake.Stop()
		a.core.opts.HandshakeTimeout = limit
		a.awaitSession(ctx)
	}
}

func (a *connActor) handshakeLate(ctx actor.Context) {
	if a.relay != nil { // the timer fired while the login completed
		return
	}
	if engine.ComputesHandshake(a.transport) { // the client waits for the server, which has many to serve
		a.awaitSession(ctx)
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
	if s := a.suspended; s != nil && s.timer == nil {
		a.awaitLeader(ctx)
	}
	if a.pending == nil || !a.mayAnswer(ctx) {
		return
	}
	step := a.pending
	a.pending = nil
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

func (a *connActor) sessionReady(ctx actor.Context, m *messages.SessionReady) {
	a.handshake.Stop()
	a.stats.Session.Store(int64(m.Session))
	a.stats.Timeout.Store(m.Timeout)
	a.stats.Reasons.Store(a.core.reasons)
	a.stats.Legacy.Store(a.core.legacy)
	a.send(ctx, a.core.SessionReady(m, a.rt.Clock.MonoUs()))
}
