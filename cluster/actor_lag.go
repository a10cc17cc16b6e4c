package cluster

import (
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
)

const reasonLagging = "this server's data is more than syncLimit behind the leader"

func (s *serving) newView() *actors.View {
	return &actors.View{Links: s.pipeline.Links, Role: s.base.Role, Tree: s.base.Tree, Generation: s.generation}
}

// setLagging stops or resumes serving clients. The role and the pipeline continue, so that the server can catch up.
func (s *serving) setLagging(ctx actor.Context, lagging bool) {
	s.status.Lagging = lagging
	s.status.UnsteadyUntilUs = s.m.rt.Clock.MonoUs() + 2*int64(s.m.SyncLimit)*s.m.Tick.Microseconds()
	s.show()
	if lagging {
		s.log.Warn().Msg("not serving clients until this server has caught up: " + reasonLagging)
		s.view.Store(nil)
		s.m.rejectClients(ctx, reasonLagging, reasonLagging)
		if s.m.Lagging != nil {
			s.m.Lagging(s.newView())
		}
		return
	}
	if !s.gate.open(s.newView(), func() { s.admitClients(ctx, s.base.Role, s.pipeline) }) {
		return // a later message from the learner is waiting
	}
	s.log.Info().Stringer("zxid", s.base.Tree.LastZxid()).Msg("serving: this server has caught up with the leader")
	if s.m.Ready != nil {
		s.m.Ready()
	}
}

// clientGate disconnects the clients when the data is too old. It does not need the peer, whose messages may queue up behind any number
// of disk operations that are each too short to count as a stall.
type clientGate struct {
	m    *member
	view *atomic.Pointer[actors.View]

	mu       sync.Mutex
	outdated int // the roles up to this generation must not serve
}

// SetOutdated implements zab.Gate.
func (g *clientGate) SetOutdated(generation int, outdated bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !outdated {
		g.outdated = min(g.outdated, generation-1)
		return
	}
	g.outdated = max(g.outdated, generation)
	if view := g.view.Load(); view != nil && view.Generation <= generation && g.view.CompareAndSwap(view, nil) {
		g.m.rejectClients(g.m.rt.System.Root, reasonLagging, reasonLagging)
	}
}

// open calls admit and publishes the view, unless the role's data is outdated. It reports whether it did.
func (g *clientGate) open(view *actors.View, admit func()) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if view.Generation <= g.outdated {
		return false
	}
	admit()
	g.view.Store(view)
	return true
}
