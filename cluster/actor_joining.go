package cluster

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/proposal"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// joining is the state in which a new role runs discovery and synchronization. There is no pipeline yet, so clients must wait.
type joining struct {
	role
	disk *persistence.Recovered // nil while the learner owns it
}

// join starts the role that an election has assigned.
func (a *peerActor) join(ctx actor.Context, m *messages.Elected, disk *persistence.Recovered) {
	a.become(a.stateOf(m), m.Leader)
	a.joinRole(ctx, a.newRole(ctx, m), disk)
}

func (a *peerActor) joinRole(ctx actor.Context, r role, disk *persistence.Recovered) {
	r.digest = disk.Tree.ReplicatedDigest()
	s := &joining{role: r, disk: disk}
	a.state = s
	if err := s.begin(ctx, zab.LearnerStart{State: disk, Last: disk.Tree.LastZxid()}); err != nil {
		s.leave(ctx, err.Error(), true)
		return
	}
	if a.status.State != messages.Leading {
		s.disk = nil
	}
}

func (s *joining) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *zab.LeaderActive:
		s.serve(ctx, m.Epoch, s.leaderActive(ctx, m))
	case *zab.LearnerActive:
		s.disk = m.State
		links, keeps := s.learnerActive(ctx, m)
		if !keeps {
			s.leave(ctx, reasonOtherRole, false)
			return
		}
		s.serve(ctx, m.Epoch, links)
	case zookeeper.TakeOver:
		s.joinOthers(ctx, m, s.leave)
	case *actor.Stopping:
		s.closeLog(s.disk)
	default:
		s.role.receive(ctx, msg, s.leave)
	}
}

// serve builds the pipeline and starts accepting clients.
func (s *joining) serve(ctx actor.Context, epoch uint32, links stage.Links) {
	disk := s.disk
	s.disk = nil // the pipeline owns it from now on
	links.Commands = s.m.Commands
	following, err := s.stagesFollowing(ctx, disk.Tree)
	if err != nil {
		s.disk = disk
		s.recordMismatch(err)
		s.leave(ctx, err.Error(), true)
		return
	}
	base := stage.Env{
		Runtime: s.m.rt, Options: s.m.Actors, Auth: s.m.Auth, Tree: tree.NewShared(disk.Tree), Store: s.m.Store, Recovery: disk,
		DiskFull: proposal.NoRoom(disk.Log), NoLog: s.noLog() || disk.Full != nil,
		Role: stageRole(s.status.State), Epoch: epoch, Links: links,
		Ensemble: s.ensemble(), ZooKeeper: following,
	}
	pipeline, err := actors.Spawn(ctx, base, s.generation)
	if err != nil {
		s.leave(ctx, err.Error(), true)
		return
	}
	s.backoff = 0
	next := &serving{role: s.role, service: service{pipeline, base}}
	next.established(ctx, func(bool) { s.admitClients(ctx, base.Role, pipeline) })
}

// leave implements leaveFunc. The role never served clients, so the backoff grows.
func (s *joining) leave(ctx actor.Context, reason string, _ bool) {
	s.backoff = backoffAfter(reason, s.backoff)
	s.endRole(ctx, reason, &leaving{disk: s.disk})
}

// If a role ends before it has served clients, the next election is delayed with exponential backoff, because the cause may persist.
const (
	minRoleBackoff = 10 * time.Millisecond
	maxRoleBackoff = time.Second
)

func nextBackoff(last time.Duration) time.Duration {
	return min(max(2*last, minRoleBackoff), maxRoleBackoff)
}
