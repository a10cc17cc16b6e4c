package request

import (
	"errors"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// checkStale is sent periodically while requests are waiting to enter a full pipeline.
type checkStale struct{}

// `throttled` handles the messages that are sent only if the request throttle is enabled.
func (a *requestActor) throttled(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case stage.Delivered:
		a.throttle.Delivered(m.Requests, a.env.Clock.MonoUs())
	case checkStale:
		a.stall = nil
		a.throttle.release(a.env.Clock.MonoUs())
	case *actor.Stopping:
		if a.stall != nil {
			a.stall.Stop()
		}
	default:
		a.env.Unexpected(ctx, &a.env.Log)
	}
}

func (a *requestActor) requests(m *messages.Requests) {
	if a.env.Role == stage.RoleFollower || a.env.Role == stage.RoleObserver {
		a.env.Metrics.LearnerQueue.Observe(int64(len(m.Items)), 1)
	}
	a.guardCodecs(m.Items)
	if a.throttle == nil || strings.HasPrefix(a.env.Conns.Remote(m.Items[0].Conn), stage.RemotePrefix) {
		a.core.Requests(m.Items)
	} else {
		a.throttle.Requests(m.Items, a.env.Clock.MonoUs())
	}
	a.env.DoneWith(m)
}

// logLimit logs a request that exceeds a limit, as a warning if that closes its connection.
func (a *requestActor) logLimit(r *messages.Request, err error) {
	if !errors.Is(err, errStale) && !errors.Is(err, errSessionMemory) {
		a.env.LogLimit(r, err)
		return
	}
	client := auth.PeerIdentity(auth.Peer{Remote: a.env.Conns.Remote(r.Conn)})
	engine.Limited(a.env.Runtime).On(&a.env.Log, zerolog.WarnLevel, err.Error()).Str("client", client.ID).
		Stringer("session", r.Session).Stringer("op", r.Op).Msg("request rejected: " + err.Error())
}

func (a *requestActor) connClosed(m *messages.ConnClosed) {
	if a.throttle == nil {
		a.core.ConnClosed(m)
		return
	}
	a.throttle.ConnClosed(m, a.env.Clock.MonoUs())
}

// `stalled` schedules a check for stale requests, so that they are found even if no request completes.
func (a *requestActor) stalled(ctx actor.Context) {
	t := a.throttle
	if t == nil || a.stall != nil || t.waiting.Len() == 0 || !t.opts.DropStale || !t.opts.StaleLatency || t.opts.StallTime <= 0 {
		return
	}
	self, root := ctx.Self(), a.env.System.Root
	a.stall = a.env.Clock.After(t.opts.StallTime, func() { root.Send(self, checkStale{}) })
}
