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

// service is a pipeline that serves clients, with the environment that it was built from.
type service struct {
	pipeline *actors.Pipeline
	base     stage.Env
}

// tree returns the tree that the next role may reuse when this service ends. It returns nil if the tree may be damaged or ahead of the
// log, and must be reloaded from disk.
func (s *service) tree(failed bool) *tree.Shared {
	if failed || s.base.NoLog {
		return nil
	}
	return s.base.Tree
}

// serving is the state in which the role is established and its pipeline serves clients.
type serving struct {
	role
	service
	startedBy *transfer // the leadership transfer that started this role, until it times out; otherwise nil
}

// established publishes the role and its pipeline. The admit function notifies the client listeners. It is called before the view is
// published, so that a client that sees the view and connects is served.
func (s *serving) established(ctx actor.Context, admit func(hasClients bool)) {
	s.state = s
	ctx.Send(s.pid, zab.PipelineReady{Links: s.pipeline.Links})
	if s.status.Lagging || !s.gate.open(s.newView(), admit) {
		s.setLagging(ctx, true)
	} else {
		s.log.Info().Stringer("role", s.base.Role).Uint32("epoch", s.base.Epoch).Stringer("zxid", s.base.Tree.LastZxid()).
			Int64("ms", s.m.now()-s.lookedAt).Msg("serving")
	}
	s.measureAvailable()
	s.noteUnsteady()
	s.show()
	s.settled(ctx)
	s.restored()
	if s.m.Ready != nil && !s.status.Lagging {
		s.m.Ready()
	}
}

// measureAvailable records how long the server was unavailable.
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
		s.answerRestore(fmt.Errorf("nothing was restored: %w", m.err))
	case *zab.Finished:
		s.beginReplacing(ctx, m)
	case transferTimeout:
		if m.transfer != s.startedBy {
			return // the timer of an earlier transfer
		}
		if s.status.State == messages.Leading {
			ctx.Send(s.pid, zab.TransferOver{})
		}
		s.startedBy = nil
	case election.LeaderElsewhere:
		if s.follows() {
			s.logOtherLeader(m.Leader)
			return
		}
		s.leaderElsewhere(ctx, m)
	case *zab.LearnerLags:
		s.setLagging(ctx, m.Lagging)
	case leaderReplaced:
		s.loseLeader(ctx, m.reason())
	case *zab.RoleEnded:
		s.roleEnded(ctx, m, s.loseLeader, s.leave)
	default:
		s.role.receive(ctx, msg, s.leave)
	}
}

// leaderReplaced is a timer message that ends a learner's role. It takes effect if another server has become the leader, and the old
// leader has neither announced a leadership transfer nor closed its link in time.
type leaderReplaced struct {
	generation int
	by         messages.ServerID
}

func (m leaderReplaced) reason() string {
	return fmt.Sprintf("a quorum follows server %d as its leader", m.by)
}

// leaderElsewhere gives a learner time to read its leader's last message. After a leadership transfer, other servers may announce the
// successor before that message arrives, and this server would then miss the transfer.
func (s *serving) leaderElsewhere(ctx actor.Context, m election.LeaderElsewhere) {
	if m.Leader == s.status.Leader {
		return
	}
	replaced := leaderReplaced{s.generation, m.Leader}
	if s.status.State == messages.Leading {
		s.loseLeader(ctx, replaced.reason())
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
