package cluster

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/cluster/zab"
)

const reasonLagging = "this server's data is more than syncLimit behind the leader"

func (s *serving) newView() *actors.View {
	return &actors.View{Links: s.pipeline.Links, Role: s.base.Role, Tree: s.base.Tree, Generation: s.generation}
}

// setLagging stops or resumes serving clients. The role and the pipeline continue, so that the server can catch up.
func (s *serving) setLagging(ctx actor.Context, lagging bool) {
	s.status.Lagging = lagging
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
	s.log.Info().Stringer("zxid", s.base.Tree.LastZxid()).Msg("serving: this server has caught up with the leader")
	s.admitClients(ctx, s.base.Role, s.pipeline)
	s.view.Store(s.newView())
	if s.m.Ready != nil {
		s.m.Ready()
	}
}

// transferLags is the timer message that stops serving clients during a leadership transfer.
type transferLags struct{ transfer *transfer }

// limitTransferLag arms transferLags if syncLimit is shorter than a transfer may take. The successor may commit in that time, while no
// learner measures this server's lag.
func (a *peerActor) limitTransferLag(ctx actor.Context, t *transfer) {
	if limit := a.m.Tick * time.Duration(a.m.SyncLimit+1); limit < zab.TransferLimit {
		self, root := ctx.Self(), a.m.rt.System.Root
		a.m.rt.Clock.After(limit, func() { root.Send(self, transferLags{t}) })
	}
}

// lags disconnects the clients if this is the transfer that the timer is for. The transfer itself continues.
func (t *transfer) lags(ctx actor.Context, a *peerActor, m transferLags) {
	if m.transfer == t {
		t.lagged = true
		a.view.Store(nil)
		a.m.rejectClients(ctx, reasonLagging, reasonLagging)
	}
}
