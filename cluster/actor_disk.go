package cluster

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/proposal"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

const diskActorName = "peerdisk"

// diskActor performs the peer's tasks on the disk, so that the peer never blocks. It has at most one job at a time.
type diskActor struct{ m *member }

// diskJob goes from the peer to the disk actor, and back with its outcome.
type diskJob struct {
	task    peer.Task
	outcome peer.Done // its Data is also the task's input
}

func (a *peerActor) startJob(ctx actor.Context, e peer.Disk) {
	a.job = &diskJob{task: e.Task, outcome: peer.Done{Data: e.Data}}
	if a.disk == nil { // the peer has stopped
		a.job.run(a.m)
		return
	}
	ctx.Send(a.disk, a.job)
}

// Receive implements actor.Actor.
func (d *diskActor) Receive(ctx actor.Context) {
	job, ok := ctx.Message().(*diskJob)
	if !ok {
		d.m.rt.Unexpected(ctx, &d.m.log)
		return
	}
	job.run(d.m)
	ctx.Send(ctx.Parent(), job)
}

// run performs the task. Package peer documents the tasks.
func (j *diskJob) run(m *member) {
	store, out := m.Store, &j.outcome
	switch t := j.task.(type) {
	case peer.ReadFiles:
		out.Result, out.Err = readFiles(store)
	case peer.ReadEpochs:
		out.Result, out.Err = readEpochs(store, t.Last)
	case peer.WriteEpoch:
		out.Err = store.SetEpoch(t.File, t.Epoch)
	case peer.WriteMembership:
		out.Err = store.SetMembership(t.Kept)
	case peer.WriteIdentity:
		out.Err = store.SetIdentity(t.Identity)
	case peer.MarkReplicated:
		out.Err = store.Replicated()
	case peer.ReadFollowing:
		out.Result, out.Err = store.Following()
	case peer.WriteFollowing:
		out.Err = store.SetFollowing(t.Mark)
	case peer.WriteAwaited:
		out.Err = store.SetFollowingPeer(t.ID)
	case peer.WriteOrder:
		out.Err = writeOrder(store, out.Data, t.Order)

	case peer.ProposeInFiles:
		out.Err = m.Files.Propose(t.Members)
	case peer.WithdrawFromFiles:
		out.Err = m.Files.Withdraw()
	case peer.ActivateInFiles:
		out.Err = m.Files.Activate(t.Members)

	case peer.Load:
		j.load(m, t)
	case peer.ExecuteOrder:
		out.Result, out.Err = readHistory(store, out.Data, true, t.Configured)
	case peer.Clear:
		out.Data, out.Err = store.Clear(out.Data)
	case peer.Repair:
		out.Err = store.Repair(t.Cause, t.Renewal)
	case peer.Salvage:
		out.Err = store.Salvage(t.Doubt, t.Renewal)
	case peer.WithdrawVote:
		out.Err = store.Dir().WithdrawVote()
	case peer.CloseLog:
		if err := t.State.Log.Close(); err != nil {
			m.log.Warn().Err(err).Msg("failed to close the transaction log; the next start recovers whatever is on disk")
		}
	case peer.StartShortage:
		out.Data.Full = store.Shortage(out.Data.Log, m.rt.Clock.MonoUs())
	case peer.CheckShortage:
		if out.Data.Full.Over(m.rt.Clock.MonoUs()) {
			out.Data.Full = nil
		}
	case peer.PreparePipeline:
		j.prepare(m, t)
	case peer.Install:
		j.install(t)
	case peer.FindRestore:
		var found peer.Snapshots
		found.Restored, out.Err = store.Replaced(t.With.Zxid())
		newest, _ := store.NewestSnapshot()
		found.Newer = newest > t.With.Zxid()
		out.Result = found
	default:
		panic(fmt.Sprintf("the disk actor cannot perform the task %T", t))
	}
}

// writeOrder refuses an order for which the log has no room, because a server exits if an order fails after it has started.
func writeOrder(store *persistence.Store, data *persistence.Recovered, order *persistence.RecoveryOrder) error {
	if _, err := data.Log.Headroom(); err != nil && proposal.NoRoom(data.Log) {
		return fmt.Errorf("%w; correct that, and run troupe recover again", err)
	}
	return store.OrderRecovery(order)
}

func readFiles(store *persistence.Store) (files peer.Files, err error) {
	err = store.Reopen()
	files.Identity = store.Identity()
	if err != nil {
		return files, err
	}
	files.Members, files.MembersFound, files.MembersErr = store.Membership()
	if files.Following, err = store.Following(); err != nil {
		return files, err
	}
	files.Awaited, err = store.FollowingPeer()
	return files, err
}

func readEpochs(store *persistence.Store, last messages.Zxid) (e peer.Epochs, err error) {
	e.Accepted, e.Current, err = store.Epochs(last)
	return e, err
}

func (j *diskJob) load(m *member, t peer.Load) {
	out := &j.outcome
	var kept *tree.Tree
	if t.Kept != nil {
		kept = t.Kept.Reclaim()
	}
	data, err := m.Store.Resume(kept, m.rt.Clock.MonoUs, m.Progress)
	if err != nil {
		out.Err = err
		return
	}
	out.Data = data
	m.rt.Metrics.StartLoadMs.Store(data.Load.Milliseconds())
	m.rt.Metrics.StartReplayMs.Store(data.Replay.Milliseconds())
	m.rt.Metrics.StartReplayed.Store(data.Replayed)

	order, err := m.Store.StoredRecovery()
	if err != nil {
		out.Err = err
		return
	}
	// An order that has not been started waits for a Recover message, because the other members may have returned since it was written.
	started := order != nil && order.Mark.LastZxid != data.Tree.LastZxid()
	out.Result, out.Err = readHistory(m.Store, data, started, t.Configured)
}

// readHistory describes the state on disk. If execute is true, it first executes the stored recovery order.
func readHistory(store *persistence.Store, data *persistence.Recovered, execute bool, configured messages.Membership,
) (h peer.History, err error) {
	if execute {
		if h.Executed, err = store.FinishRecovery(data, configured); err != nil {
			return h, err
		}
	}
	if h.Standalone, err = store.Standalone(data); err != nil {
		return h, err
	}
	last := data.Tree.LastZxid()
	h.JustImported, h.FromZooKeeper = store.JustImported(last), store.FromZooKeeper()
	h.Epochs, err = readEpochs(store, last)
	return h, err
}

func (j *diskJob) prepare(m *member, t peer.PreparePipeline) {
	out := &j.outcome
	var prepared peer.Preparation
	if t.Sums != nil {
		if prepared.ZooKeeper, out.Err = m.compareWithZooKeeper(out.Data.Tree, t); out.Err != nil {
			return
		}
	}
	prepared.DiskFull = proposal.NoRoom(out.Data.Log)
	out.Result = prepared
}

func (j *diskJob) install(t peer.Install) {
	out := &j.outcome
	t.With.DelaySessions(t.SessionDelay)
	replaced, err := t.With.Install(out.Data)
	out.Err = err
	switch {
	case err == nil:
		out.Data, out.Result = replaced, out.Data.Tree
	case !errors.Is(err, persistence.ErrNotReplaced):
		out.Data = nil // only the next start can tell which state is on disk
	}
}
