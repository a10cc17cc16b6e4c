package upkeep

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

type sweepNow struct{}

// sweeperActor asks prep to delete empty containers and TTL nodes whose time is over. Prep validates each delete again.
type sweeperActor struct {
	env    *stage.Env
	timer  engine.Timer
	owners policy.Cache
}

// NewSweeper makes the stage that deletes empty containers and expired TTL nodes.
func NewSweeper(env *stage.Env) actor.Actor { return &sweeperActor{env: env} }

// Receive implements actor.Actor.
func (a *sweeperActor) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		a.arm(ctx)
	case sweepNow:
		a.sweep(ctx)
		a.arm(ctx)
	case *actor.Stopping, *actor.Restarting:
		if a.timer != nil {
			a.timer.Stop()
		}
	default:
		a.env.Unexpected(ctx, &a.env.Log)
	}
}

func (a *sweeperActor) arm(ctx actor.Context) {
	self, root := ctx.Self(), a.env.System.Root
	a.timer = a.env.Clock.After(a.env.Options.Sweep.Interval, func() { root.Send(self, sweepNow{}) })
}

func (a *sweeperActor) sweep(ctx actor.Context) {
	o := a.env.Options.Sweep
	limit := max(1, int(int64(o.PerMinute)*o.Interval.Milliseconds()/time.Minute.Milliseconds()))
	var paths []string
	a.env.Tree.Peek(func(t *tree.Tree) {
		// Each subtree protects at most one node without children, and these nodes must not use up the limit.
		subtrees := a.owners.Subtrees(t)
		paths = t.SweepCandidates(a.env.Clock.WallMs(), o.NeverUsed.Milliseconds(), limit+len(subtrees))
		paths = slices.DeleteFunc(paths, func(path string) bool { return policy.LeadsToSubtree(subtrees, path) })
		paths = paths[:min(len(paths), limit)]
	})
	if len(paths) == 0 {
		return
	}
	items := make([]messages.Request, len(paths))
	for i, path := range paths {
		items[i] = messages.Request{Op: messages.OpDeleteContainer, Body: jute.AppendString(nil, path)}
	}
	a.env.Metrics.ContainersDeleted.Add(int64(len(items)))
	ctx.Send(a.env.Writes, &messages.Requests{Items: items})
}
