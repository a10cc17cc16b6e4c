package zab

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// synchronise is discovery and synchronisation, one message after the other. Each step is durable before the next begins.
func (a *learnerActor) synchronise(ctx actor.Context, msg any) error {
	if a.state == nil && a.start.InPlace == nil {
		return fmt.Errorf("unexpected %T: this server is already up to date", msg)
	}
	if err := a.keepStandalone(ctx, msg); err != nil {
		return err
	}
	if handled, err := a.synchronizeInMemory(ctx, msg); handled {
		return err
	}
	switch m := msg.(type) {
	case *messages.LeaderInfo:
		return a.leaderInfo(ctx, m)
	case *messages.ProposedMembers:
		return a.proposedMembers(m)
	case *messages.NewLeader:
		return a.verifyTree(ctx, m)
	case *messages.UpToDate:
		return a.upToDate(ctx, m)
	}
	if a.start.InPlace != nil {
		return a.synchronizeInPlace(ctx, msg)
	}
	switch m := msg.(type) {
	case *messages.HistoryCheck:
		return a.checkHistory(m)
	case *messages.Truncate:
		return a.truncate(ctx, m)
	case *messages.SnapBegin:
		return a.snapBegin(m)
	case *messages.SnapChunk:
		return a.snapChunk(ctx, m)
	case *messages.History:
		return a.history(ctx, m)
	}
	return nil
}

// last is the last transaction of this server's history.
func (a *learnerActor) last() messages.Zxid {
	if a.start.InPlace != nil {
		return a.start.Last
	}
	return a.state.Tree.LastZxid()
}

// leaderInfo promises to follow nobody of an earlier epoch.
func (a *learnerActor) leaderInfo(ctx actor.Context, m *messages.LeaderInfo) error {
	if m.Epoch == 0 {
		return a.handleLeftBehind()
	}
	if a.start.InPlace != nil {
		if err := CheckContinuity(a.core.current, m.Epoch); err != nil {
			return err
		}
	}
	a.env.pace().roundTrip = a.meter.roundTrip(a.env.now())
	fresh, err := a.core.LeaderInfo(m.Epoch)
	if err != nil {
		if imported := a.env.Store.FoundEnsemble(a.last()); imported != nil || a.start.InPlace == nil || a.core.epoch != 0 {
			return errors.Join(err, imported)
		}
		a.loseLeader(ctx, EndedOther, err.Error()) // An outdated leader has changed nothing here, so clients can wait for the next one.
		return nil
	}
	if members := a.start.Unstored; members != nil {
		if err := a.env.Store.SetMembership(*members); err != nil {
			return err
		}
	}
	if fresh {
		if err := a.env.Store.SetEpoch(persistence.AcceptedEpochFile, m.Epoch); err != nil {
			return err
		}
	}
	a.env.Status.PutPhase(PhaseSynchronization)
	a.syncBegan = a.env.now()
	ack := &messages.EpochAck{Fresh: fresh, CurrentEpoch: a.core.current, Last: a.last()}
	if !a.env.Store.MayVote() {
		ack.Fresh, ack.CurrentEpoch = false, 0 // what it has forgotten it can't keep, and what it has copied in part is no reason to elect anew
	}
	if a.start.Differs {
		ack.Fresh, ack.CurrentEpoch = false, 0 // this server will not lead, so the leader must not yield to its history
	}
	a.reportMoves(ctx)
	ctx.Send(a.link, ack)
	return nil
}

// checkHistory keeps two histories apart that have the same zxids.
func (a *learnerActor) checkHistory(m *messages.HistoryCheck) error {
	sum, ok, err := a.env.Store.TxnSum(m.Zxid)
	if err != nil || !ok || sum == m.Sum {
		return err
	}
	a.env.Runtime.Metrics.OtherHistory.Inc()
	return otherHistory(a.env.Self.ID, a.leader, m.Zxid)
}

// otherHistory is what is said of a learner and a leader of whom one has begun anew without its data.
func otherHistory(learner, leader messages.ServerID, zxid messages.Zxid) error {
	return fmt.Errorf("server %d and its leader, server %d, %w, such as %v: %s", learner, leader, errOtherHistory, zxid, otherHistoryRemedy)
}

const otherHistoryRemedy = persistence.OtherHistory + ". If the emptied members are a majority, first create an empty file named " +
	"initialize in the dataDir of each"

// truncate removes what never became history. The tree is built anew from what is left (ZOOKEEPER-2355).
func (a *learnerActor) truncate(ctx actor.Context, m *messages.Truncate) error {
	a.log.Info().Stringer("after", m.After).Stringer("from", a.state.Tree.LastZxid()).Msg("truncating transactions that were never committed")
	old := a.state
	a.state = nil
	state, err := a.env.Store.Truncate(old, m.After, a.env.Runtime.Clock.MonoUs)
	if err != nil {
		return fmt.Errorf("truncate the log after %v: %w", m.After, err)
	}
	a.replaceState(old, state)
	ctx.Send(a.link, &messages.Truncated{Last: state.Tree.LastZxid()})
	return nil
}

// replaceState continues with another state. It releases the previous tree, because the learner refers to its first state until it stops.
func (a *learnerActor) replaceState(old, state *persistence.Recovered) {
	if a.state = state; state != old {
		old.Tree = nil
	}
}

func (a *learnerActor) snapBegin(m *messages.SnapBegin) (err error) {
	if a.incoming != nil {
		return errors.New("the leader started a snapshot while another was in progress")
	}
	a.log.Info().Stringer("zxid", m.Zxid).Int64("bytes", m.Bytes).Msg("receiving a snapshot from the leader")
	a.incoming, err = a.env.Store.Install(a.state, m.Zxid)
	return err
}

func (a *learnerActor) snapChunk(ctx actor.Context, m *messages.SnapChunk) error {
	if a.incoming == nil {
		return errors.New("received a snapshot chunk before the start of the snapshot")
	}
	if err := a.incoming.Add(m.Records); err != nil {
		return err
	}
	if m.Last {
		incoming, old := a.incoming, a.state
		a.incoming, a.state = nil, nil
		state, err := incoming.Finish(old)
		if err != nil {
			return errors.Join(err, old.Log.Close())
		}
		a.replaceState(old, state)
		a.log.Info().Stringer("zxid", state.SnapshotZxid).Msg("installed the leader's snapshot")
	}
	ctx.Send(a.link, &messages.SnapCredit{})
	return nil
}

func (a *learnerActor) history(ctx actor.Context, m *messages.History) error {
	if a.incoming != nil {
		return errors.New("received transactions in the middle of a snapshot")
	}
	if err := a.state.ApplyHistory(m.Items); err != nil {
		return err
	}
	ctx.Send(a.link, &messages.SnapCredit{})
	return nil
}

// historyComplete makes the history durable first and the epoch second (ZOOKEEPER-4643): a server with a new epoch and an old
// history would win elections that it must lose. Only then it promises (ZOOKEEPER-3911, -4646).
//
// After a crash between the two steps, currentEpoch is lower than the epoch of the last logged transaction. That history is tentative,
// which is why votes compare currentEpoch first. If the epoch file is lost, the epoch of the last transaction is used instead. That is safe
// because a server that has a transaction also has all earlier transactions. Scenario: learner_actor/history_durability.
func (a *learnerActor) historyComplete(ctx actor.Context, m *messages.NewLeader) error {
	if err := a.core.Synchronised(m, a.last()); err != nil {
		return err
	}
	if a.start.InPlace != nil { // the log is the pipeline's
		a.unacknowledged = m
		ctx.Send(a.start.InPlace.Sync, stage.QueryTail{To: ctx.Self()})
		return nil
	}
	if err := a.state.Log.Sync(); err != nil {
		return err
	}
	return a.acknowledge(ctx, m)
}

func (a *learnerActor) acknowledge(ctx actor.Context, m *messages.NewLeader) error {
	if err := a.env.Store.SetEpoch(persistence.CurrentEpochFile, m.Epoch); err != nil {
		return err
	}
	if err := a.env.Store.Synced(); err != nil {
		return err
	}
	ctx.Send(a.link, &messages.NewLeaderAck{Epoch: m.Epoch})
	a.standaloneContinued(ctx)
	return nil
}

// upToDate hands the state to the pipeline.
func (a *learnerActor) upToDate(ctx actor.Context, m *messages.UpToDate) error {
	if !a.leaderSupported && a.start.ZooKeeper == nil {
		return messages.UnsupportedRelease(a.leader, "")
	}
	if err := a.core.UpToDate(m); err != nil {
		return err
	}
	a.reportSync(nil)
	a.active(ctx, m)
	return nil
}

// reportSync records the outcome of a synchronization. One that starts again with a new pipeline has not failed.
func (a *learnerActor) reportSync(err error) {
	if !errors.Is(err, errNotInPlace) {
		a.env.Runtime.Metrics.Jobs.Report(engine.Job{Name: engine.JobSync}, err)
	}
}

// measure notes how long it took to get the leader's history.
func (a *learnerActor) measure() {
	took := &a.env.Runtime.Metrics.FollowerSyncTime
	if a.observer {
		took = &a.env.Runtime.Metrics.ObserverSyncTime
	}
	took.Observe(a.env.now()-a.syncBegan, 1)
}

func (a *learnerActor) active(ctx actor.Context, m *messages.UpToDate) {
	if a.start.ZooKeeper == nil {
		a.age.lagging = a.start.InPlace == nil // a learner without clients starts under the stricter limit
		a.age.check(&a.env.Limits, a.last(), a.env.now())
	}
	a.confirmSessions(a.env.now()) // UpToDate is the reply to an acknowledgment
	state := a.state
	a.state = nil
	a.env.Runtime.Metrics.Jobs.Clear(engine.JobSyncLearner)
	a.env.Status.PutPhase(PhaseBroadcast)
	if a.start.InPlace == nil {
		a.measure()
	}
	ctx.Send(a.peer, &LearnerActive{
		Generation: a.generation, Epoch: m.Epoch, State: state, Link: a.link, Committed: a.proposed, Lagging: a.age.lagging,
		Unapplied: a.start.Unapplied, Reconnects: a.reconnects,
	})
	a.start.Unapplied = nil
}
