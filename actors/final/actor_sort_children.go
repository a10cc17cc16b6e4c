package final

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// sortMore makes the final stage continue sorting children. dropOrders is sent periodically while sorted or encoded child lists are
// cached. Both messages are sent by timers, so that other actors can run in between.
type (
	sortMore   struct{}
	dropOrders struct{}
)

const (
	sortInterval = 100 * time.Microsecond
	dropInterval = 20 * time.Second
)

// `other` handles the less frequent messages: digest queries, long reads, maintenance of sorted child lists, and shutdown.
func (a *finalActor) other(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case stage.DigestQuery:
		ctx.Send(m.To, stage.Digest{Zxid: a.env.Tree.LastZxid(), Sum: a.env.Tree.Own().ReplicatedDigest()})
	case engine.Continue:
		a.continueReads(ctx)
	case sortMore:
		a.sorting = nil
		a.keepOrders(ctx)
	case dropOrders:
		a.core.reader.lists.dropUnused()
		a.unused = nil
		if a.core.DropOrders(a.env.Clock.MonoUs()) || !a.core.reader.lists.empty() {
			a.keepOrders(ctx)
		}
	case *actor.Stopping:
		// Disable direct reads. The server's next role replays uncommitted transactions into this tree without taking the lock, and
		// connections may still be open at that time.
		a.env.Tree.Write(func(*tree.Tree) { a.reads.close() })
		a.core.scheduler.long.cancelAll()
		for _, timer := range []engine.Timer{a.sorting, a.unused} {
			if timer != nil {
				timer.Stop()
			}
		}
	default:
		a.env.Unexpected(ctx, &a.env.Log)
	}
}

// `written` serves a connection's held requests, which may start sorting the children of a node.
func (a *finalActor) written(ctx actor.Context, m *messages.OutputWritten) {
	a.core.Written(m, a.env.Clock.MonoUs())
	if len(a.core.reader.orders.kept) > 0 {
		a.keepOrders(ctx)
	}
}

// keepOrders does one step of sorting, serves the requests that waited for it, and schedules the next step and the next cleanup.
func (a *finalActor) keepOrders(ctx actor.Context) {
	if a.sorting == nil && a.core.Sort() {
		a.sorting = a.later(ctx, sortInterval, sortMore{})
	}
	if len(a.core.scheduler.awaiting) > 0 && !a.over {
		a.core.Resume(a.env.Clock.MonoUs())
		if len(a.core.scheduler.awaiting) > 0 && a.sorting == nil { // a resumed connection needs another order
			a.sorting = a.later(ctx, sortInterval, sortMore{})
		}
	}
	if a.unused == nil {
		a.unused = a.later(ctx, dropInterval, dropOrders{})
	}
}

func (a *finalActor) later(ctx actor.Context, d time.Duration, m any) engine.Timer {
	self, root := ctx.Self(), a.env.System.Root
	return a.env.Clock.After(d, func() { root.Send(self, m) })
}
