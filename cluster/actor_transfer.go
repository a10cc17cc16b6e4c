package cluster

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// This file changes the leader without disconnecting clients. On every server, the stages that clients depend on keep running, while
// the other stages and the leader or learner actor stop. All servers then vote for the same successor, and the running stages are
// linked to the new role's stages. If the transfer fails or takes too long on a server, that server disconnects its clients, as in any
// other leader change.

// transfer is a leadership transfer in progress on this server.
type transfer struct {
	service
	to     messages.ServerID           // the successor
	zxid   messages.Zxid               // this server's last zxid
	owners []messages.SessionOwnership // session owners to hand to the successor
}

// transferTimeout is the timer message that aborts an unfinished leadership transfer.
type transferTimeout struct{ transfer *transfer }

const reasonTransferTimeout = "leadership transfer timed out: no new leader was established in time"

// transferDraining is the state in which the old role and its role-specific stages finish and stop. The sync and commit stages finish
// their pending work.
type transferDraining struct {
	*peerActor
	*transfer
	left  children
	quiet int // how many of the sync and commit stages have finished
}

// beginTransfer handles the leader's last message, which names the successor. On the old leader the message comes from its own leader
// actor.
func (s *serving) beginTransfer(ctx actor.Context, m *zab.LeadershipTransferred) {
	s.log.Info().Uint8("to", uint8(m.To)).Stringer("zxid", m.Zxid).Msg("leadership transfer started; clients stay connected")
	next := &transferDraining{
		peerActor: s.peerActor, transfer: &transfer{service: s.service, to: m.To, zxid: m.Zxid, owners: m.Homes},
		left: children{},
	}
	s.admitLearners(ctx, nil)
	ctx.Send(s.pipeline.Links.Request, stage.HoldWrites{})
	ctx.Send(s.pipeline.Links.Sync, stage.Quiesce{To: ctx.Self()})
	ctx.Send(s.pipeline.Links.Commit, stage.Quiesce{To: ctx.Self()})
	for _, pid := range append(s.pipeline.Leave(ctx), s.pid) {
		next.left.add(pid)
	}
	if s.status.State == messages.Leading {
		ctx.Send(s.pid, zab.Drain{}) // the leader actor stops once the learners have read everything it sent
	} else {
		ctx.Stop(s.pid)
	}
	self, root, late := ctx.Self(), s.m.rt.System.Root, transferTimeout{next.transfer}
	s.m.rt.Clock.After(zab.TransferLimit, func() { root.Send(self, late) })
	s.state = next
}

func (s *transferDraining) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *actor.Terminated:
		s.left.remove(m.Who)
		s.proceed(ctx)
	case stage.Quiet:
		s.quiet++
		s.proceed(ctx)
	case election.Restarted:
		s.settled(ctx)
	default:
		s.transfer.receive(ctx, msg, s.peerActor)
	}
}

func (s *transferDraining) class(child string) (engine.FailureClass, bool) {
	return s.pipeline.Class(child)
}

// proceed starts the election once the old role has stopped and the tree has reached the transfer's zxid.
func (s *transferDraining) proceed(ctx actor.Context) {
	if len(s.left) > 0 || s.quiet < 2 {
		return
	}
	if last := s.base.Tree.LastZxid(); last != s.zxid {
		s.leave(ctx, s.peerActor, fmt.Sprintf("the tree is at zxid %v, but leadership was transferred at %v", last, s.zxid), true)
		return
	}
	next := &transferLooking{s.peerActor, s.transfer}
	s.state = next
	next.electSuccessor(ctx)
}

// receive handles the messages that are common to all transfer states.
func (t *transfer) receive(ctx actor.Context, msg any, a *peerActor) {
	switch m := msg.(type) {
	case transferTimeout:
		if m.transfer == t {
			t.leave(ctx, a, reasonTransferTimeout, false)
		}
	case childFailed:
		t.leave(ctx, a, m.String(), true)
	default:
		a.outdated(ctx, msg)
	}
}

// leave aborts the transfer.
func (t *transfer) leave(ctx actor.Context, a *peerActor, reason string, failed bool) {
	a.endRole(ctx, reason, &leaving{tree: t.tree(failed)})
}

// transferLooking is the state in which an election makes the successor the leader.
type transferLooking struct {
	*peerActor
	*transfer
}

func (s *transferLooking) electSuccessor(ctx actor.Context) {
	start := s.beginSearch(ctx, s.zxid)
	start.Over = s.status.Round
	ctx.Send(s.election, election.Designate{ID: s.to})
	ctx.Send(s.election, start)
}

func (s *transferLooking) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case election.Restarted:
		s.electSuccessor(ctx)
	case *messages.Elected:
		s.elected(ctx, m)
	default:
		s.transfer.receive(ctx, msg, s.peerActor)
	}
}

func (s *transferLooking) class(child string) (engine.FailureClass, bool) {
	return s.pipeline.Class(child)
}

// elected starts the role that the election has assigned, reusing the running pipeline.
func (s *transferLooking) elected(ctx actor.Context, m *messages.Elected) {
	s.become(s.stateOf(m), m.Leader)
	if s.base.NoLog != s.m.noLog(s.status.State) { // the log on disk would have a gap before this role's transactions
		s.leave(ctx, s.peerActor, "a reconfiguration changed whether this server keeps a transaction log", false)
		return
	}
	next := &transferJoining{s.newRole(ctx, m), s.transfer}
	s.base.Tree.Read(func(t *tree.Tree) { next.digest = t.ReplicatedDigest() })
	s.state = next
	if err := next.begin(ctx, zab.LearnerStart{InPlace: &s.pipeline.Links, Last: s.zxid}); err != nil {
		next.leave(ctx, err.Error(), true)
	}
}

// transferJoining is the state in which discovery and synchronization with the successor run while clients stay connected.
type transferJoining struct {
	role
	*transfer
}

func (s *transferJoining) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *zab.LeaderActive:
		s.serve(ctx, m.Epoch, s.leaderActive(ctx, m))
	case *zab.LearnerActive:
		links, keeps := s.learnerActive(ctx, m)
		if !keeps {
			s.leave(ctx, reasonOtherRole, false)
			return
		}
		s.serve(ctx, m.Epoch, links)
	case transferTimeout:
		if m.transfer == s.transfer {
			s.leave(ctx, reasonTransferTimeout, false)
		}
	default:
		s.role.receive(ctx, msg, s.leave)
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
	s.transfer.leave(ctx, s.peerActor, reason, failed)
}

// serve links the waiting pipeline to the new role's stages.
func (s *transferJoining) serve(ctx actor.Context, epoch uint32, links stage.Links) {
	was, base := s.base.Role, s.base
	if err := zab.CheckSuccession(base.Epoch, epoch); err != nil {
		s.leave(ctx, err.Error(), false)
		return
	}
	links.Commands = s.m.Commands
	base.Role, base.Epoch, base.Links, base.DiskFull = stageRole(s.status.State), epoch, links, false
	base.Ensemble = s.ensemble()
	base.SessionOwners = s.owners
	if err := s.pipeline.Switch(ctx, base, s.generation); err != nil {
		s.leave(ctx, err.Error(), true)
		return
	}
	s.base.Role, s.base.Epoch = base.Role, epoch
	next := &serving{role: s.role, service: s.service, startedBy: s.transfer}
	next.established(ctx, func() { next.keepClients(ctx, was) })
}

// keepClients sends the pipeline's new stages to the client connections. The server's role before the transfer is passed in `was`. With
// leaderServes=no, the new leader disconnects its clients, and the old leader has no clients. Neither has a server that was lagging.
func (s *serving) keepClients(ctx actor.Context, was stage.Role) {
	if s.view.Load() == nil || s.m.LeaderRefuses && (s.base.Role == stage.RoleLeader || was == stage.RoleLeader) {
		for _, l := range s.m.Listeners {
			ctx.Send(l, connection.Hold{Reason: "leadership was transferred"})
		}
		s.admitClients(ctx, s.base.Role, s.pipeline)
		return
	}
	for _, l := range s.m.Listeners {
		ctx.Send(l, stage.Relink{Links: s.pipeline.Links, Role: s.base.Role, Epoch: s.base.Epoch})
	}
}
