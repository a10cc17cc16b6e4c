package cluster

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// service is a pipeline that serves clients, and what it was built from.
type service struct {
	pipeline *actors.Pipeline
	base     stage.Env
}

// tree is what the next role may go on with when this service ends; nil: the tree may be ahead of the log, or damaged, and has to be
// read from disk.
func (s *service) tree(failed bool) *tree.Shared {
	if failed || s.base.NoLog {
		return nil
	}
	return s.base.Tree
}

// serving: the role is established, and its pipeline serves clients.
type serving struct {
	role
	service
	by *transfer // of leadership, with which the role has begun, until its time is up; nil: there is none
}

// established tells everybody that the role is there with its pipeline. admit tells the clients' listeners; they learn it first, so
// that who sees the view and connects is served.
func (s *serving) established(ctx actor.Context, admit func()) {
	s.state = s
	ctx.Send(s.pid, zab.PipelineReady{Links: s.pipeline.Links})
	admit()
	s.view.Store(&actors.View{Links: s.pipeline.Links, Role: s.base.Role, Tree: s.base.Tree, Generation: s.generation})
	s.log.Info().Stringer("role", s.base.Role).Uint32("epoch", s.base.Epoch).Stringer("zxid", s.base.Tree.LastZxid()).
		Int64("ms", s.m.now()-s.lookedAt).Msg("serving")
	s.measureAvailable()
	s.show()
	s.settled(ctx)
	s.restored()
	if s.m.Ready != nil {
		s.m.Ready()
	}
}

// measureAvailable notes how long there was no service.
func (s *serving) measureAvailable() {
	took, metrics := s.m.now()-s.lostAt, s.m.rt.Metrics
	metrics.UnavailableTime.Observe(took, 1)
	if s.status.State == messages.Leading {
		metrics.LeaderUnavailableTime.Observe(took, 1)
	}
	s.lostAt = 0
}

func (s *serving) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case zab.TransferLeadership:
		if s.status.State != messages.Leading {
			s.outdated(ctx, m)
			return
		}
		ctx.Send(s.pid, m)
	case *zab.LeadershipTransferred:
		if err := s.endedAt(m.Zxid); err != nil {
			s.leave(ctx, err.Error(), false)
			return
		}
		s.beginTransfer(ctx, m)
	case zookeeper.TakeOver:
		s.takeOver(ctx, m)
	case takeOverRejected:
		s.answerTakeOver(m.err)
	case actors.ReplaceState:
		s.replaceState(ctx, m)
	case finishFailed:
		s.answerRestore(m.err)
	case *zab.Finished:
		s.beginReplacing(ctx, m)
	case transferLate:
		if m.transfer != s.by {
			return // the timer of an earlier transfer
		}
		if s.status.State == messages.Leading {
			ctx.Send(s.pid, zab.TransferOver{})
		}
		s.by = nil
	case election.LeaderElsewhere:
		if s.follows() {
			s.leaderBeside(m.Leader)
			return
		}
		s.leaderElsewhere(ctx, m)
	case leaderReplaced:
		s.leave(ctx, m.reason(), false)
	default:
		s.role.receive(ctx, msg, s.leave)
	}
}

// leaderReplaced ends the role of a learner whose leader has neither transferred its leadership to it nor closed the link by now.
type leaderReplaced struct {
	generation int
	by         messages.ServerID
}

func (m leaderReplaced) reason() string { return fmt.Sprintf("a quorum has leader %d", m.by) }

// leaderElsewhere gives a learner the time to read its leader's last message: if leadership was transferred, others may tell of the
// successor before that message arrives, and leaving the role would cost the clients their connections.
func (s *serving) leaderElsewhere(ctx actor.Context, m election.LeaderElsewhere) {
	if m.Leader == s.status.Leader {
		return
	}
	replaced := leaderReplaced{s.generation, m.Leader}
	if s.status.State == messages.Leading {
		s.leave(ctx, replaced.reason(), false)
		return
	}
	self, root := ctx.Self(), s.m.rt.System.Root
	s.m.rt.Clock.After(zab.TransferLimit, func() { root.Send(self, replaced) })
}

func (s *serving) class(child string) (engine.FailureClass, bool) {
	if class, ok := s.role.class(child); ok {
		return class, ok
	}
	return s.pipeline.Class(child)
}

// leave implements leaveFunc.
func (s *serving) leave(ctx actor.Context, reason string, failed bool) {
	s.endRole(ctx, reason, &leaving{tree: s.tree(failed)})
}
