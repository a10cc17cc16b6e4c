package prep

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// fence keeps clients out after a restore, for as long as some member may still be serving a session from before the restore. The locks
// of such a session do not exist in the restored state, so a new session could acquire the same locks. The fence sits in front of prep
// on any leader whose tree specifies a delay for new sessions. It is lifted once every member has synchronized with this leader, or
// when the delay has passed. See cluster/internal/peer/restore.go.
type fence struct {
	env     *stage.Env
	next    func(ctx actor.Context, msg any)
	delay   time.Duration
	missing []messages.ServerID // members that have not synchronized yet
	timer   engine.Timer
	parked  []messages.Request // requests of local sessions, which are opened without the leader
	lifted  bool
}

type fenceExpired struct{}

// newFence returns nil if clients do not have to wait.
func newFence(env *stage.Env, next func(actor.Context, any)) *fence {
	var delay int32
	env.Tree.Peek(func(t *tree.Tree) { delay = t.SessionDelay() })
	if delay == 0 || env.Role != stage.RoleLeader {
		return nil
	}
	f := &fence{env: env, next: next, delay: time.Duration(delay) * time.Millisecond}
	for _, m := range env.Ensemble.Members.Members {
		if m.ID != env.Options.SessionServer {
			f.missing = append(f.missing, m.ID)
		}
	}
	if len(f.missing) == 0 {
		return nil
	}
	return f
}

// Receive implements actor.Actor.
func (f *fence) Receive(ctx actor.Context) {
	msg := ctx.Message()
	switch m := msg.(type) {
	case *actor.Started:
		f.env.Log.Info().Stringer("at_most", f.delay).Msg("data was restored; refusing new sessions until all members are in sync")
		self, root := ctx.Self(), f.env.System.Root
		f.timer = f.env.Clock.After(f.delay, func() { root.Send(self, fenceExpired{}) })
	case *actor.Stopping:
		f.timer.Stop()
	case fenceExpired:
		f.lift(ctx, "the sessions from before the restore have timed out")
		return
	case *messages.Followers:
		f.missing = slices.DeleteFunc(f.missing, func(id messages.ServerID) bool {
			return slices.Contains(m.Servers, id) || slices.Contains(m.Observers, id)
		})
		if len(f.missing) == 0 {
			f.lift(ctx, "all members have the restored state")
		}
	case *messages.Requests:
		if !f.lifted {
			msg = f.filter(m)
		}
	}
	f.next(ctx, msg)
}

// filter forwards requests that servers issued themselves. It rejects requests for new sessions, because those clients will retry. All
// other requests are held until the fence is lifted.
func (f *fence) filter(m *messages.Requests) *messages.Requests {
	out := &messages.Requests{Sent: m.Sent}
	for i := range m.Items {
		switch r := &m.Items[i]; {
		case r.Session == 0:
			out.Items = append(out.Items, *r)
		case r.Op == messages.OpCreateSession && r.Conn != 0:
			out.Items = append(out.Items, stage.Rejected(r, messages.ErrThrottledOp))
		default:
			f.parked = append(f.parked, *r)
		}
	}
	return out
}

func (f *fence) lift(ctx actor.Context, reason string) {
	if f.lifted {
		return
	}
	f.lifted = true
	f.timer.Stop()
	f.env.Log.Info().Str("reason", reason).Msg("accepting new sessions again")
	if len(f.parked) > 0 {
		f.next(ctx, &messages.Requests{Items: f.parked})
		f.parked = nil
	}
}
