package connection

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// slotNotice is the destination of events that the connection's actor logs.
const slotNotice messages.Slot = 102

// send delivers the messages that the logic has returned.
func (a *connActor) send(ctx actor.Context, out messages.Outbox) {
	for _, s := range out {
		switch s.Slot {
		case messages.SlotRequest:
			a.rt.Metrics.ConnRequests.Inc()
			if c, ok := s.Msg.(*messages.Connect); ok && c.Session != 0 {
				a.rt.Metrics.ConnRevalidate.Inc()
				a.limitReattach(c.Timeout)
			}
			a.core.wait.step = s.Msg
			a.continueHandshake(ctx)
		case messages.SlotSessions:
			ctx.Send(a.links.Touches(), s.Msg)
			if _, isTouch := s.Msg.(*messages.Touch); isTouch {
				a.touchSent()
			}
		case messages.SlotNext:
			ctx.Send(a.links.Final, s.Msg)
		case slotCommands:
			a.rt.Metrics.PacketsReceived.Inc()
			a.stats.Received.Add(1)
			ids, local := a.core.identities, engine.LocalAddress(a.socket.transport)
			a.stats.Identities.Store(&ids) // some words require a role
			a.stats.Local.Store(&local)
			ctx.Send(a.links.Commands, s.Msg)
		case slotNotice:
			a.notice(s.Msg)
		case slotSASL:
			a.startStep(ctx, s.Msg.(*saslStep))
		}
	}
}

func (a *connActor) notice(event any) {
	log := a.rt.Log.With().Str("component", "connection").Str("client", a.stats.Remote).Logger()
	switch e := event.(type) {
	case extendedHandshake:
		engine.Limited(a.rt).On(&log, zerolog.WarnLevel, "extended handshake").Int32("handshake_version", e.version).
			Msg("a client requested ClickHouse Keeper's compression, 64-bit xids or tracing, which require keeper.compatible=true")
	case ignoredPassword:
		engine.Limited(a.rt).On(&log, zerolog.WarnLevel, "ignored password of "+e.user).Str("user", e.user).
			Msg("a password (addauth digest) without TLS is not a login, and counts only for digest ACLs: see troupe help applications")
	case warning:
		engine.Limited(a.rt).On(&log, zerolog.WarnLevel, string(e)).Stringer("session", a.core.session).Msg(string(e))
	case *oversized:
		a.rt.Metrics.Oversized.Inc()
		a.logOversized(engine.Limited(a.rt).On(&log, zerolog.WarnLevel, "oversized request"), e)
	}
}

// identityNames returns the client's identities without their secrets.
func (a *connActor) identityNames() []string {
	names := make([]string, len(a.core.identities))
	for i, id := range a.core.identities {
		names[i] = id.Scheme + ":" + auth.ReportedName(id)
	}
	return names
}

func (a *connActor) logOversized(line *zerolog.Event, o *oversized) {
	line.Stringer("session", a.core.session).Strs("identities", a.identityNames())
	if h, path, ok := o.describe(); ok {
		line.Stringer("op", h.Op).Str("path", path)
	}
	outcome := "closing the connection"
	if o.answered {
		outcome = "replying with BadArguments"
	}
	line.Int("size", o.size).Int("limit", o.limit).Msg("request too large, " + outcome + ": send less data, or raise " + o.setting)
}
