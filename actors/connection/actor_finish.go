package connection

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// finish ends the connection. Its watches end with it, its session lives on. The connection leaves the ConnTable before it
// reports its end: final relies on that.
func (a *connActor) finish(ctx actor.Context) {
	if a.socket.closed() {
		return
	}
	a.reportEnd()
	a.socket.close()
	a.users.stop()
	if a.core.observer != nil {
		a.core.observer.Closed()
	}
	a.release()
	closed := &messages.ConnClosed{Conn: a.id, Session: a.core.session}
	a.tell(ctx, a.links.Entry(), closed)
	a.tell(ctx, a.links.Final, closed)
	ctx.Stop(ctx.Self())
}

// reportEnd counts, records and logs the end of the connection. It must precede the release of the connection's state.
func (a *connActor) reportEnd() {
	c := a.core
	hungUp := c.cause.why == messages.EndDisconnected || c.cause.why == messages.EndNetwork
	if hungUp && c.logins.inProgress {
		c.cause.why = messages.EndLoginUnfinished
	} else if hungUp && c.logins.wrongPassword && !c.allowed() {
		c.cause.why = messages.EndLoginFailed
	}
	a.rt.Metrics.ConnsClosed[c.cause.why].Inc()
	e := engine.ClientEvent{Kind: engine.ClientDisconnected, Session: c.session, Conn: a.id, Reason: c.cause.why, Text: c.cause.reason}
	if c.session == 0 {
		e.Kind, e.Session = engine.ClientRefused, c.asked.session
	}
	if e.Reason == messages.EndLoginFailed {
		e.Claimed = c.logins.claimed
	}
	if !c.authFailed && (c.logins.missing || (hungUp && c.cause.why == messages.EndLoginFailed)) {
		e.Text += "; " + c.loginAdvice()
	}
	// If the socket is stuck, the connection is throttled because the client does not read.
	e.Held = (a.stats.Paused.Load() || c.delays.queue.Len() > 0) && !a.socket.stuck() && !c.wait.active()
	// A port scan neither logs in nor requests a session, and an operator's command prints its error itself.
	turnedAway := c.wantsSession && (e.Reason == messages.EndNotServing || e.Reason == messages.EndLimit)
	if e.Session != 0 || turnedAway || (e.Reason == messages.EndLoginFailed && !c.operator) {
		a.rt.Metrics.Notify(e)
	}
	a.logEnd()
}

func (a *connActor) logEnd() {
	reason, quiet, _ := a.core.Closing()
	if !quiet {
		a.rt.Metrics.BadFrames.Inc()
	}
	if a.reportRefusal(reason) {
		return
	}
	line := a.rt.Log.Debug().Str("component", "connection")
	if limit := a.core.cause.limit; limit || !quiet {
		level := zerolog.InfoLevel
		if limit {
			level = zerolog.WarnLevel
		}
		log := a.rt.Log.With().Str("component", "connection").Logger()
		line = engine.Limited(a.rt).On(&log, level, reason)
	}
	line.Stringer("conn", a.id).Str("client", a.stats.Remote).Stringer("reason", a.core.cause.why).
		Stringer("session", a.core.session).Msg("connection closed: " + reason)
}
