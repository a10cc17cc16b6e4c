package link

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// How a link ends: its deadlines, and that whoever must hear of the end does so, once.

func (a *linkActor) deadlineIn(ctx actor.Context, d time.Duration) {
	self, root, phase := ctx.Self(), a.rt.System.Root, a.core.phase
	a.deadline = a.rt.Clock.After(d, func() { root.Send(self, linkLate{phase}) })
}

func (a *linkActor) late(ctx actor.Context, phase linkPhase) {
	switch {
	case a.broken != "":
		a.end(ctx) // nobody has adopted it, so nobody is to be told
	case phase == linkGreets && a.core.phase == linkGreets:
		a.fail(ctx, zerolog.InfoLevel, DownOther, "no Hello received within "+a.core.opts.HelloTimeout.String())
	case phase == linkAsks && (a.core.phase == linkAsks || a.core.phase == linkWaits):
		reason := "the link was not adopted within " + a.core.opts.AdoptTimeout.String()
		a.core.Reject(reason)
		a.flush(ctx)
		a.fail(ctx, zerolog.WarnLevel, DownOther, reason)
	}
}

// close ends the link by intention: if it was offered, nobody is going to adopt it, and who has dialled is told why.
func (a *linkActor) close(ctx actor.Context, reason string) {
	if a.dial == nil && a.owner == nil && a.broken == "" {
		a.core.Reject(reason)
	}
	a.flush(ctx)
	a.fail(ctx, zerolog.DebugLevel, DownOther, reason)
	a.end(ctx)
}

func (a *linkActor) startTicks(ctx actor.Context) {
	if every := a.core.Interval(); every > 0 {
		now := a.rt.Clock.MonoUs()
		a.core.heard, a.core.said, a.core.ticked = now, now, now
		a.nextTick(ctx, every)
	}
}

func (a *linkActor) nextTick(ctx actor.Context, every time.Duration) {
	self, root := ctx.Self(), a.rt.System.Root
	a.ticks = a.rt.Clock.After(engine.Aligned(a.rt.Clock, every), func() { root.Send(self, linkTick{}) })
}

func (a *linkActor) tick(ctx actor.Context) {
	if a.broken != "" {
		return
	}
	if err := a.core.Tick(a.rt.Clock.MonoUs()); err != nil {
		a.fail(ctx, zerolog.InfoLevel, causeOf(err), err.Error())
		return
	}
	a.nextTick(ctx, a.core.Interval())
}

// fail closes the connection. The link stops, unless it has been offered to somebody who may just be adopting it and
// must then be told that it is down.
func (a *linkActor) fail(ctx actor.Context, level zerolog.Level, cause DownCause, reason string) {
	if a.broken != "" {
		return
	}
	offered := a.core.phase == linkWaits && a.owner == nil
	if a.core.phase != linkRuns && a.dial != nil || a.core.peer.Purpose == messages.ForCalls {
		level = zerolog.DebugLevel // the owner tells it; each call ends with its link
	}
	a.shut(cause, reason)
	engine.Limited(a.rt).On(&a.log, level, reason).Uint8("server", uint8(a.core.peer.From)).Msg("link down: " + reason)
	if !offered {
		a.end(ctx)
	}
}

func (a *linkActor) shut(cause DownCause, reason string) {
	a.broken, a.cause, a.core.phase = reason, cause, linkOver
	if a.ticks != nil {
		a.ticks.Stop()
	}
	if a.transport != nil {
		a.transport.Close()
	}
	a.once.dispose()
}

// end sends the owner its last message and stops.
func (a *linkActor) end(ctx actor.Context) {
	if a.done {
		return
	}
	a.done = true
	if a.deadline != nil {
		a.deadline.Stop()
	}
	if a.owner != nil {
		ctx.Send(a.owner, Down{
			Link: ctx.Self(), Peer: a.core.peer, Reason: a.broken, Cause: a.cause, Stopped: a.stopped, DialFailed: a.dialFailed,
		})
		ctx.Unwatch(a.owner) // the library keeps a stopped watcher for as long as the owner runs
	}
	ctx.Stop(ctx.Self())
}

// leave deals with the end of the actor itself, whoever has ordered it; true: there is nothing more to do. A panic
// comes here too, because supervision stops who has panicked, or restarts him, which a link doesn't survive either.
func (a *linkActor) leave(ctx actor.Context) bool {
	switch ctx.Message().(type) {
	case *actor.Stopping, *actor.Restarting:
		if a.done {
			return true
		}
		if a.broken == "" {
			reason := "stopped by its parent actor"
			if a.busy {
				reason = "the link actor failed; see this server's log for the cause"
			}
			a.stopped = true
			a.shut(DownOther, reason)
			a.log.Info().Uint8("server", uint8(a.core.peer.From)).Msg("link down: " + reason)
		}
		a.end(ctx)
		return true
	case *actor.Stopped:
		return true
	}
	return a.done
}
