package peer

import (
	"errors"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// role holds what the states joining, serving and changeJoining have in common: this server leads, follows or observes, through a leader
// actor or a learner actor.
type role struct {
	*Machine
	removed bool // this server was a member when the role started and has since been removed
}

// origin is the history from which a role starts.
type origin struct {
	last messages.Zxid
	data *persistence.Recovered // nil if the pipeline of the previous role continues
	tail []messages.Proposal    // the end of that pipeline's log, which its tree lacks
}

// assume records the state that an election has assigned.
func (m *Machine) assume(e *messages.Elected) {
	state := messages.Leading
	if e.State != messages.Leading {
		state = m.members.learnerState()
	}
	m.status.become(state, e.Leader)
}

// newRole publishes the role that an election has assigned.
func (m *Machine) newRole(e *messages.Elected) *role {
	m.generation++
	took := m.nowMs() - m.search.startedMs
	m.log(Info, "elected", "state", m.status.State, "leader", e.Leader, "round", e.Round, "ms", took)
	m.status.Round = e.Round
	m.status.Elections.Add(took)
	m.emit(Measure{ElectionTime, took})
	m.status.show()
	m.reportRole()
	return &role{Machine: m}
}

// reportRole reports this server's role to the election actor, once the role is decided.
func (m *Machine) reportRole() {
	m.send(Election, election.RoleSettled{
		State: m.status.State, Leader: m.status.Leader, Epoch: m.epochs.Current, Established: m.search.lostMs == 0,
	})
}

// begin starts the leader or learner actor, or ends the role if this server must not have it.
func (r *role) begin(from origin) {
	var err error
	switch {
	case r.identity.barred():
		err = errors.New(r.status.Excluded.Reason)
	case r.status.leads():
		err = r.lead(from)
	default:
		err = r.learn(from)
	}
	if err != nil {
		r.leave(failure(err))
	}
}

func (r *role) lead(from origin) error {
	rules, err := r.members.Rules()
	if err != nil {
		return err
	}
	identity, err := r.identity.forLeader()
	if err != nil {
		return err
	}
	accepted := r.epochs.Accepted
	if from.data != nil {
		identity.Digest = from.data.Tree.ReplicatedDigest()
		root, _ := from.data.Tree.LookupString(messages.RootPath)
		accepted = max(accepted, root.Mzxid().Epoch()) // the first epoch after persistence.Store.BeginWith must exceed the raised zxids
	}
	members := zab.LeaderMembers{
		Current: r.members.forLeader(), Proposed: r.members.Proposed(), Rules: rules, Recovery: r.status.Recovery, Identity: identity,
		List: r.members.requested(), ListIsMove: r.members.listMovesOnly,
	}
	r.emit(StartLeader{Generation: r.generation, InPlace: from.data == nil, Start: zab.LeaderStart{
		Members: members, Accepted: accepted, Current: r.epochs.Current, Last: from.last, PassedOver: r.search.passedOver,
		Moves: &r.moves,
	}})
	r.stall.leading = true
	return nil
}

func (r *role) learn(from origin) (err error) {
	e := StartLearner{Generation: r.generation, InPlace: from.data == nil, Observer: r.status.State == messages.Observing}
	e.Start = zab.LearnerStart{
		State: from.data, Last: from.last, Unapplied: from.tail, Accepted: r.epochs.Accepted, Current: r.epochs.Current,
		Features: r.identity.features(), Moves: &r.moves,
	}
	if r.following.active() {
		e.Sums = r.following.newSums(from.last)
	} else {
		if err = r.members.checkFounder(r.status.Leader); err != nil {
			return err
		}
		if e.Start.Leader, err = r.members.leaderAddress(r.status.Leader); err != nil {
			return err
		}
		e.Start.Standalone, e.Start.Differs = r.identity.standalone, r.identity.conflicts()
		e.Start.Config, e.Start.Proposed = r.members.Current().Version, r.members.Proposed().Version
		e.Start.List = r.members.requested().Lines()
		if !r.members.bound && !r.config.Alone {
			e.Start.Unstored = new(r.members.Kept())
		}
	}
	r.emit(e)
	r.data, r.stall.leading = nil, false
	return nil
}

// handle handles the events that are common to all roles. It may wait.
func (r *role) handle(event Event) {
	switch e := event.(type) {
	case election.Restarted:
		r.reportRole()
	case *zab.SaveEpoch:
		r.saveEpoch(e)
	case *zab.SaveMembers:
		r.members.saveProposed(e)
	case *zab.AdoptMembers:
		r.members.adopt(e)
	case *zab.MembersCommitted:
		r.membersCommitted(e.Members)
	case roleCheckDue:
		r.checkRole()
	case *zab.SaveRoster:
		r.identity.saveRoster(e)
	case *zab.SaveFeatures:
		r.identity.saveFeatures(e.Entries)
	case *zab.TreeDiffers:
		r.identity.digestMismatch(e)
	case ZooKeeperDiffers:
		r.following.mismatch(e.Err)
	default:
		r.outdated(event)
	}
}

// saveEpoch makes an epoch durable before the leader or learner may announce it. The membership is stored before the first promise. It may
// wait.
func (r *role) saveEpoch(e *zab.SaveEpoch) {
	r.members.bind(func(err error) {
		if err != nil {
			r.leave(failure(err))
			return
		}
		r.writeEpoch(e.File, e.Epoch, func(err error) {
			if err != nil {
				r.leave(failure(err))
				return
			}
			r.send(RoleActor, &zab.EpochSaved{File: e.File, Epoch: e.Epoch})
		})
	})
}

// writeEpoch makes one of the epochs durable, and then applies it. It may wait.
func (m *Machine) writeEpoch(file string, epoch uint32, done func(error)) {
	m.onDisk(WriteEpoch{file, epoch}, func(outcome Done) {
		switch {
		case outcome.Err != nil:
		case file == persistence.AcceptedEpochFile:
			m.epochs.Accepted = epoch
		default:
			m.epochs.Current = epoch
		}
		done(outcome.Err)
	})
}

// establishedRole describes a role whose leader a quorum follows.
type establishedRole struct {
	epoch uint32
	links stage.Links // to the leader; empty on the leader itself
}

// leaderActive records what becomes committed when this server is established as the leader, and then calls next. It may wait.
func (r *role) leaderActive(e *zab.LeaderActive, next func(establishedRole)) {
	r.members.leaderFound(e.Members)
	r.then(
		func() { r.identity.synchronized(true) },
		func() { next(establishedRole{epoch: e.Epoch}) },
	)
}

// learnerActive records the epoch and the membership that this server has received from its leader. It then calls next, unless that
// membership assigns this server a different role than the one that it is running. It may wait.
func (r *role) learnerActive(e *zab.LearnerActive, next func(establishedRole)) {
	r.data, r.epochs, r.status.Lagging = e.State, Epochs{Accepted: e.Epoch, Current: e.Epoch}, e.Lagging
	onDisk := e.State == nil || e.State.Full == nil
	r.members.leaderFound(e.Committed)
	r.then(
		func() { r.identity.synchronized(onDisk) },
		func() {
			if e.State != nil {
				r.noteRecovery()
			}
			if r.status.State != r.members.learnerState() {
				r.leave(because(reasonOtherRole))
				return
			}
			next(establishedRole{epoch: e.Epoch, links: stage.Links{Leader: e.Link, Writes: e.Link, LeaderTakesReconnects: e.Reconnects}})
		},
	)
}

// stageRole returns the pipeline's role for this server's state.
func (r *role) stageRole() stage.Role {
	switch r.status.State {
	case messages.Leading:
		return stage.RoleLeader
	case messages.Observing:
		return stage.RoleObserver
	}
	return stage.RoleFollower
}

// keepsLog reports whether this server keeps a transaction log in its current state. A server that follows ZooKeeper always keeps one,
// because it will take over later.
func (m *Machine) keepsLog() bool {
	return m.status.State != messages.Observing || m.config.ObserverLog || m.following.active()
}
