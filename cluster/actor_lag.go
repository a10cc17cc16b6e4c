package cluster

import (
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
	s.status.UnsteadyUntilUs = s.m.rt.Clock.MonoUs() + 2*s.syncLimitUs()
	s.show()
	if lagging {
		s.log.Warn().Msg("not serving clients until this server has caught up: " + reasonLagging)
		s.view.Store(nil)
		s.gate.endSuspension()
		s.m.rejectClients(ctx, reasonLagging, reasonLagging)
		if s.m.Lagging != nil {
			s.m.Lagging(s.newView())
		}
		return
	}
	if !s.gate.open(s.newView(), func(bool) { s.admitClients(ctx, s.base.Role, s.pipeline) }) {
		return // a later message from the learner is waiting
	}
	s.log.Info().Stringer("zxid", s.base.Tree.LastZxid()).Msg("serving: this server has caught up with the leader")
	if s.m.Ready != nil {
		s.m.Ready()
	}
}
