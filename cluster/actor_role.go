package cluster

import (
	"errors"
	"strconv"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// role holds what the states joining, serving and transferJoining have in common: this server leads, follows or observes, through a
// leader actor or a learner actor.
type role struct {
	*peerActor
	pid     *actor.PID // the leader or learner actor
	removed bool       // this server was a member when the role started and has since been removed
	digest  uint64     // the tree's digest when the role started

	leaderHasFeatures bool // the leader has sent its list of the members' features
}

// leaveFunc ends the role in the way that the current state requires. If failed is true, the tree may not match the log.
type leaveFunc func(ctx actor.Context, reason string, failed bool)

// newRole records and publishes the role that an election has assigned.
func (a *peerActor) newRole(ctx actor.Context, m *messages.Elected) role {
	a.generation++
	a.log.Info().Stringer("state", a.status.State).Uint8("leader", uint8(m.Leader)).Uint64("round", m.Round).
		Int64("ms", a.m.now()-a.lookedAt).Msg("elected")
	a.status.Round = m.Round
	took := a.m.now() - a.lookedAt
	a.status.Elections.Add(took)
	a.m.rt.Metrics.ElectionTime.Observe(took, 1)
	a.show()
	a.settled(ctx)
	return role{peerActor: a}
}

// stateOf returns the state that an election's outcome assigns to this server.
func (a *peerActor) stateOf(m *messages.Elected) messages.ServerState {
	if m.State == messages.Leading {
		return messages.Leading
	}
	return a.learnerState()
}

// settled reports this server's role to the election actor once the role is decided.
func (a *peerActor) settled(ctx actor.Context) {
	ctx.Send(a.election, election.RoleSettled{
		State: a.status.State, Leader: a.status.Leader, Epoch: a.epochs.current, Established: a.lostAt == 0,
	})
}

// begin spawns the leader or learner actor. The argument from is the role's starting point: the state on disk or a
// running pipeline.
func (r *role) begin(ctx actor.Context, from zab.LearnerStart) error {
	if r.barred() {
		return errors.New(r.status.Excluded.Reason)
	}
	if r.status.State == messages.Leading {
		return r.lead(ctx, from)
	}
	return r.learn(ctx, from)
}

func (r *role) lead(ctx actor.Context, from zab.LearnerStart) error {
	rules, err := r.members.Rules()
	if err != nil {
		return err
	}
	identity, err := r.leaderIdentity(r.digest)
	if err != nil {
		return err
	}
	members := zab.LeaderMembers{
		Current: r.members.Current(), Proposed: r.members.Proposed(), Rules: rules, Recovery: r.recovery, Identity: identity,
	}
	props := zab.NewLeaderActor(r.env, ctx.Self(), r.generation, zab.LeaderStart{
		Members: members, Accepted: r.epochs.accepted, Current: r.epochs.current, Last: from.Last, PassedOver: r.lastTerm.passedOver,
		InPlace: from.InPlace, Moves: &r.moves,
	})
	if r.pid, err = ctx.SpawnNamed(props, "leader-"+strconv.Itoa(r.generation)); err != nil {
		return err
	}
	ctx.Send(r.stallGuard, leaderStarted{r.pid})
	r.admitLearners(ctx, r.pid)
	return nil
}

func (r *role) learn(ctx actor.Context, from zab.LearnerStart) (err error) {
	from.Accepted, from.Current, from.Features = r.epochs.accepted, r.epochs.current, r.features()
	if r.follows() {
		from.ZooKeeper = r.zooKeeper(from.State)
	} else {
		id := &r.identity
		from.Standalone, from.Differs = id.standalone, id.forked != "" || id.outvoted && !id.Member
		if from.Leader, err = r.leaderAt(r.status.Leader); err != nil {
			return err
		}
		from.Config, from.Proposed = r.members.Current().Version, r.members.Proposed().Version
	}
	from.Linked, from.Moves = r.linked, &r.moves
	props := zab.NewLearnerActor(r.env, ctx.Self(), r.generation, r.status.State == messages.Observing, from)
	r.pid, err = ctx.SpawnNamed(props, "learner-"+strconv.Itoa(r.generation))
	return err
}

// receive handles the messages that are common to all roles.
func (r *role) receive(ctx actor.Context, msg any, leave leaveFunc) {
	switch m := msg.(type) {
	case election.Restarted:
		r.settled(ctx)
	case election.LeaderElsewhere:
		if r.follows() {
			r.logOtherLeader(m.Leader)
		} else if m.Leader != r.status.Leader { // this role can never be established
			leave(ctx, leaderReplaced{by: m.Leader}.reason(), false)
		}
	case *zab.SaveEpoch:
		if err := r.epochs.save(r.m.Store, m.File, m.Epoch); err != nil {
			leave(ctx, err.Error(), true)
			return
		}
		ctx.Send(r.pid, &zab.EpochSaved{File: m.File, Epoch: m.Epoch})
	case *zab.SaveMembers:
		r.saveMembers(ctx, m, leave)
	case *zab.SaveRoster:
		r.saveRoster(ctx, m, leave)
	case *zab.SaveFeatures:
		r.saveFeatures(m.Entries)
	case *zab.TreeDiffers:
		r.digestMismatch(ctx, m, leave)
	case *zab.AdoptMembers:
		r.adoptMembers(ctx, m, leave)
	case *zab.MembersCommitted:
		r.membersCommitted(ctx, m.Members)
	case leaveRole:
		r.leaveIfLost(ctx, leave)
	case treeDiffers:
		r.recordMismatch(m.err)
		leave(ctx, m.err.Error(), true)
	case *zab.RoleEnded:
		r.lastTerm.stalled = m.Stalled
		leave(ctx, m.Reason, false)
	case childFailed:
		leave(ctx, m.String(), true)
	default:
		r.outdated(ctx, msg)
	}
}

func (r *role) class(child string) (engine.FailureClass, bool) {
	return engine.Ordered, r.pid != nil && child == r.pid.Id
}

// leaderActive records what becomes committed when this server is established as the leader.
func (r *role) leaderActive(ctx actor.Context, m *zab.LeaderActive) stage.Links {
	r.membersUnsent = r.members.LeaderFound() || r.membersUnsent
	r.inEffect(ctx, m.Members)
	r.synchronized(true)
	return stage.Links{Leader: r.pid, Member: r.pid}
}

// learnerActive records the epoch and membership that this server has received from its leader. The result keeps is false if that
// membership assigns this server a different role than the one it is running.
func (r *role) learnerActive(ctx actor.Context, m *zab.LearnerActive) (links stage.Links, keeps bool) {
	r.epochs, r.status.Lagging = epochs{accepted: m.Epoch, current: m.Epoch}, m.Lagging
	r.membersUnsent = r.members.LeaderFound() || r.membersUnsent
	r.inEffect(ctx, m.Committed)
	r.noteEarlierLeader(m.Epoch)
	r.synchronized(m.State == nil || m.State.Full == nil)
	if m.State != nil {
		r.noteRecovery(m.State)
	}
	return stage.Links{Leader: m.Link, Writes: m.Link, Member: r.pid}, r.status.State == r.learnerState()
}

const reasonOtherRole = "this server's role in the membership has changed"

// stageRole returns the pipeline role for a server state.
func stageRole(s messages.ServerState) stage.Role {
	switch s {
	case messages.Leading:
		return stage.RoleLeader
	case messages.Observing:
		return stage.RoleObserver
	}
	return stage.RoleFollower
}
