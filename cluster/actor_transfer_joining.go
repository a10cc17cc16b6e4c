package cluster

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// transferJoining is the state in which discovery and synchronization with the successor run while clients stay connected.
type transferJoining struct {
	role
	*transfer
	outcome *messages.Elected
	active  *activeRole // not nil while the pipeline catches up with the established leader
}

// activeRole is an established role whose pipeline is not linked to it yet.
type activeRole struct {
	epoch uint32
	links stage.Links
	later []any  // messages for the state serving
	lost  string // why the role has already ended, if it has
}

// elected starts the role that the election has assigned, reusing the running pipeline.
func (s *transferLooking) elected(ctx actor.Context, m *messages.Elected) {
	s.become(s.stateOf(m), m.Leader)
	if s.base.NoLog != s.m.noLog(s.status.State) { // the log on disk would have a gap before this role's transactions
		s.leave(ctx, "a reconfiguration changed whether this server keeps a transaction log", false)
		return
	}
	next := &transferJoining{role: s.newRole(ctx, m), transfer: s.transfer, outcome: m}
	s.base.Tree.Read(func(t *tree.Tree) { next.digest = t.ReplicatedDigest() })
	s.state = next
	links := s.pipeline.Links
	if err := next.begin(ctx, zab.LearnerStart{InPlace: &links, Last: s.zxid, Unapplied: s.tail}); err != nil {
		next.leave(ctx, err.Error(), true)
	}
}

func (s *transferJoining) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *zab.LeaderActive:
		s.catchUp(ctx, m.Epoch, s.leaderActive(ctx, m), s.tail)
	case *zab.LearnerActive:
		links, keeps := s.learnerActive(ctx, m)
		if !keeps {
			s.leave(ctx, reasonOtherRole, false)
			return
		}
		s.catchUp(ctx, m.Epoch, links, m.Unapplied)
	case stage.Quiet:
		s.serve(ctx)
	case transferTimeout:
		s.transferTimedOut(ctx, m)
	case holdExpired: // the connections close themselves, and another election would only delay the service
		s.expired = s.expired || m.transfer == s.transfer
	case *zab.RoleEnded:
		if m.Rejoin {
			s.endRole(ctx, m.Reason, &leaving{tree: s.tree(false), rejoin: s.outcome})
			return
		}
		s.roleEnded(ctx, m, s.loseLeader, s.leave)
	case election.LeaderElsewhere:
		if m.Leader != s.status.Leader {
			s.loseLeader(ctx, leaderReplaced{by: m.Leader}.reason())
		}
	case *zab.LeadershipTransferred:
		if s.active != nil {
			s.active.later = append(s.active.later, m)
		}
	default:
		s.role.receive(ctx, msg, s.leave)
	}
}

func (s *transferJoining) transferTimedOut(ctx actor.Context, m transferTimeout) {
	if m.transfer == s.transfer && s.to != 0 && !s.hold(ctx, s.peerActor) {
		s.leave(ctx, reasonTransferTimeout, false)
	}
}

func (s *transferJoining) class(child string) (engine.FailureClass, bool) {
	if class, ok := s.role.class(child); ok {
		return class, ok
	}
	return s.pipeline.Class(child)
}

// leave implements leaveFunc.
func (s *transferJoining) leave(ctx actor.Context, reason string, failed bool) {
	s.backoff = backoffAfter(reason, s.backoff)
	s.transfer.leave(ctx, s.peerActor, reason, failed)
}

// catchUp lets the pipeline apply the end of the established leader's history.
func (s *transferJoining) catchUp(ctx actor.Context, epoch uint32, links stage.Links, items []messages.Proposal) {
	consecutive := zab.CheckSuccession(s.base.Epoch, epoch) == nil
	if !consecutive {
		s.owners = nil
	}
	s.active, s.tail = &activeRole{epoch: epoch, links: links}, nil
	ctx.Send(s.pipeline.Links.Request, stage.CatchUp{
		Items: items, To: ctx.Self(), Transferred: consecutive && s.heir == s.status.Leader, SameLeader: epoch == s.base.Epoch,
	})
}

// serve links the waiting pipeline to the new role's stages.
func (s *transferJoining) serve(ctx actor.Context) {
	if s.active == nil {
		return
	}
	if s.active.lost != "" {
		reason := s.active.lost
		s.active = nil
		s.loseLeader(ctx, reason)
		return
	}
	was, base := s.base.Role, s.base
	base.Role, base.Epoch, base.Links, base.DiskFull = stageRole(s.status.State), s.active.epoch, s.active.links, false
	base.Links.Commands, base.Ensemble, base.SessionOwners = s.m.Commands, s.ensemble(), s.owners
	if err := s.pipeline.Switch(ctx, base, s.generation); err != nil {
		s.leave(ctx, err.Error(), true)
		return
	}
	s.base.Role, s.base.Epoch, s.backoff = base.Role, base.Epoch, 0
	next := &serving{role: s.role, service: s.service, startedBy: s.transfer}
	next.established(ctx, func(hasClients bool) { next.keepClients(ctx, was, hasClients) })
	for _, msg := range s.active.later {
		ctx.Send(ctx.Self(), msg)
	}
}

// keepClients sends the pipeline's new stages to the client connections. The server's role before the transfer is passed in `was`. With
// leaderServes=no, the new leader disconnects its clients, and the old leader has no clients. Neither has a server that was lagging.
func (s *serving) keepClients(ctx actor.Context, was stage.Role, hasClients bool) {
	var msg any = stage.Relink{Links: s.pipeline.Links, Role: s.base.Role, Epoch: s.base.Epoch}
	disconnects := !hasClients || s.m.LeaderRefuses && (s.base.Role == stage.RoleLeader || was == stage.RoleLeader)
	if disconnects && hasClients && s.base.Role == stage.RoleLeader {
		s.log.Warn().Msg("disconnecting the clients, because this server is now the leader (leaderServes=no)")
	}
	if disconnects {
		msg = connection.Hold{Reason: "the leader has changed"}
	}
	for _, l := range s.m.Listeners {
		ctx.Send(l, msg)
	}
	if disconnects || s.view.Load() == nil {
		s.admitClients(ctx, s.base.Role, s.pipeline)
	}
}
