package zab

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A learner with a full disk keeps serving its clients, under a leader of any release, and never counts toward a quorum for data that
// it has not logged.
//
//   - If the disk fills up during broadcast, the learner stays a follower and applies the transactions that the others commit. Its sync
//     stage acknowledges nothing until the log has caught up.
//   - If there is no space to synchronize, the learner presents itself as an observer, whose acknowledgments no leader counts, and
//     loads the leader's history into memory only. When space becomes available, it ends the role, its tree is saved, and it
//     synchronizes as usual.

// inMemory reports whether the learner must not write to the disk.
func (s *LearnerStart) inMemory() bool { return s.State != nil && s.State.Full != nil }

// diskSpace handles a disk space report from the sync stage.
func (a *learnerActor) diskSpace(ctx actor.Context, m *messages.DiskSpace) {
	switch {
	case !m.Full && a.start.inMemory():
		a.end(ctx, "disk space is available again; resynchronizing with the leader")
	case m.Full == a.diskFull:
	case m.Full:
		a.log.Error().Int64("free_bytes", m.Free).
			Msg("the transaction log cannot grow: this server keeps serving, but counts toward a quorum only for transactions that it has logged")
	default:
		a.log.Info().Msg("there is space for the transaction log again, and the log has caught up")
	}
	a.diskFull = m.Full
}

// acknowledgeCommitted keeps the leader from dropping a follower that cannot write its log. It acknowledges only transactions that the
// leader has already committed or that this server has logged, so no quorum counts data that it lacks. The acknowledgment is sent after a
// Pong that reports the full disk, so the leader does not choose this follower as its successor either.
func (a *learnerActor) acknowledgeCommitted(ctx actor.Context) {
	if a.diskFull && !a.observer && a.core.applied.Epoch() == a.core.epoch {
		ctx.Send(a.link, &messages.Ack{Server: a.env.Self.ID, Zxid: a.core.applied})
	}
}

// synchronizeInMemory replaces the synchronization steps that write to the disk, if the disk is full.
func (a *learnerActor) synchronizeInMemory(ctx actor.Context, msg any) (handled bool, err error) {
	if !a.start.inMemory() {
		return false, nil
	}
	switch m := msg.(type) {
	case *messages.LeaderInfo:
		if m.Epoch == 0 {
			return false, nil
		}
		if _, err = a.core.LeaderInfo(m.Epoch); err == nil {
			a.env.Status.PutPhase(PhaseSynchronization)
			a.syncBegan = a.env.now()
			ack := &messages.EpochAck{CurrentEpoch: a.core.current, Last: a.last()}
			if a.followerCommit() && ack.CurrentEpoch == m.Epoch && !a.env.Store.MayVote() {
				ack.CurrentEpoch = 0 // this server may have forgotten an offer of this leader
			}
			ctx.Send(a.link, ack)
		}
	case *messages.Truncate:
		a.state.Tree = tree.New() // a tree cannot be rolled back, so the leader sends everything
		ctx.Send(a.link, &messages.Truncated{})
	case *messages.SnapBegin:
		a.loading = tree.NewLoader()
	case *messages.SnapChunk:
		err = a.loadChunk(m)
		ctx.Send(a.link, &messages.SnapCredit{})
	case *messages.History:
		err = a.applyInMemory(m.Items)
		ctx.Send(a.link, &messages.SnapCredit{})
	default:
		return false, nil
	}
	return true, err
}

// acceptHistory acknowledges the leader's history once the tree is verified.
func (a *learnerActor) acceptHistory(ctx actor.Context, m *messages.NewLeader) error {
	if !a.start.inMemory() {
		return a.adoptMembers(ctx, m)
	}
	err := a.core.Synchronised(m, a.last())
	if a.syncedInMemory = err == nil; a.syncedInMemory {
		ctx.Send(a.link, &messages.NewLeaderAck{Epoch: m.Epoch})
	}
	return err
}

func (a *learnerActor) loadChunk(m *messages.SnapChunk) error {
	if a.loading == nil {
		return errors.New("received a snapshot chunk before the start of the snapshot")
	}
	for chunk := m.Records; len(chunk) > 0; {
		kind, record, n := snapshot.SplitRecord(chunk)
		if n == 0 {
			return errors.New("a record of the leader's snapshot exceeds its chunk")
		}
		if err := a.loading.Add(kind, record); err != nil {
			return fmt.Errorf("load the leader's snapshot: %w", err)
		}
		chunk = chunk[n:]
	}
	if !m.Last {
		return nil
	}
	loaded, err := a.loading.Finish()
	if err != nil {
		return fmt.Errorf("load the leader's snapshot: %w", err)
	}
	a.state.Tree, a.loading = loaded, nil
	return nil
}

func (a *learnerActor) applyInMemory(items []messages.Proposal) error {
	var result tree.Result
	for i := range items {
		p := &items[i]
		if !p.Header.Zxid.Follows(a.last()) {
			return fmt.Errorf("the leader's transaction %v does not follow %v", p.Header.Zxid, a.last())
		}
		if err := a.state.Tree.Apply(&p.Header, p.Body, &result); err != nil {
			return fmt.Errorf("apply the leader's transaction %v: %w", p.Header.Zxid, err)
		}
	}
	return nil
}
