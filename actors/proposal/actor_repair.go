package proposal

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/final"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// The sync stage repairs the state on disk when a recovery from disk would no longer reproduce the state in memory. This happens when
// files are deleted or replaced. It also happens when the disk is full for so long that the stage discards transactions that other
// servers have committed.
//
// During a repair, nothing is appended or acknowledged. The snapshotter writes a snapshot of the tree, which contains only committed
// transactions. The log then continues after that snapshot, with the transactions that the tree had not applied yet. Reads are not
// affected.

const (
	// maxHeldBytes limits the memory used by transactions that are waiting to be logged. Above the limit, the transactions that are
	// already applied to the tree are discarded.
	maxHeldBytes = 16 << 20
	// heldOverhead estimates the bytes that a decoded transaction takes in addition to its encoding.
	heldOverhead = 256
	// fullCheckUs is the minimum interval, in microseconds, between the checks that include the snapshot and the directories. Batches in
	// between check only the current log segment, unless they begin in an earlier one.
	fullCheckUs = 1000
	// busyCheckUs replaces fullCheckUs for batches of several transactions.
	busyCheckUs = 20_000
)

type repair struct {
	guard  *persistence.Guard
	logged engine.FIFO[[]messages.Proposal] // appended transactions that the tree may not have yet

	needed   bool
	running  bool                  // the snapshot is being written
	slow     bool                  // the repair has failed or is taking long, so writes are rejected until it completes
	shortage *persistence.Shortage // delays the next attempt; nil for no delay
	lastErr  string                // the last error, so that it is logged only once
	covered  messages.Zxid         // last zxid in the snapshot of the last repair

	heldBytes int           // size of syncActor.waiting
	discarded messages.Zxid // held transactions up to this zxid were discarded
	checked   int64         // time of the last check that included the snapshot, in monotonic microseconds
}

// snapshotTaken is the snapshotter's result for a repair.
type snapshotTaken struct {
	zxid messages.Zxid
	err  error
}

// remember keeps appended transactions until the tree has them.
func (r *repair) remember(items []messages.Proposal, applied messages.Zxid) {
	for r.logged.Len() > 0 {
		if oldest := *r.logged.First(); oldest[len(oldest)-1].Header.Zxid > applied {
			break
		}
		r.logged.Drop(1)
	}
	if len(items) > 0 {
		r.logged.Add(items)
	}
}

// `after` returns the transactions with a higher zxid than the given one.
func after(items []messages.Proposal, zxid messages.Zxid) []messages.Proposal {
	for len(items) > 0 && items[0].Header.Zxid <= zxid {
		items = items[1:]
	}
	return items
}

func heldSize(items []messages.Proposal) (bytes int) {
	for i := range items {
		bytes += len(items[i].Encoded) + heldOverhead
	}
	return bytes
}

// hold keeps transactions in memory while they cannot be appended to the log. The leader's prep limits the total size of the
// uncommitted transactions among them.
func (a *syncActor) hold(items []messages.Proposal) {
	r := &a.repair
	a.waiting = append(a.waiting, items...)
	r.heldBytes += heldSize(items)
	fits := r.heldBytes <= maxHeldBytes && len(a.waiting) <= a.env.Options.SnapCount // above SnapCount, a snapshot is due anyway
	// A snapshot in progress may be older than the tree, in which case all held transactions are needed.
	if fits || r.running && r.heldBytes <= 8*maxHeldBytes {
		return
	}
	applied := a.env.Tree.LastZxid()
	rest := after(a.waiting, applied)
	if len(rest) == len(a.waiting) {
		return
	}
	a.waiting, r.heldBytes, r.discarded = append([]messages.Proposal(nil), rest...), heldSize(rest), applied
	if !r.needed {
		r.needed, r.slow, r.shortage = true, true, a.env.Store.Shortage(a.log, a.env.Clock.MonoUs())
		a.env.Log.Warn().Msg("the transaction log has fallen far behind; it will continue from a new snapshot when there is space")
	}
}

// batchLost reports whether the batch that was just synced must not be acknowledged, because a recovery would not find it. It
// checks the segments from the one with the previous transaction. It checks older ones only in a full check (see fullCheckUs) that finds
// the log directory changed, so that a write costs the same however long the log is.
func (a *syncActor) batchLost(ctx actor.Context) bool {
	interval := int64(fullCheckUs)
	if len(a.batch) > 1 {
		interval = busyCheckUs
	}
	first := a.batch[0].Header.Zxid
	if a.synced-a.repair.checked < interval && uint64(first) > a.log.SegmentStart() && a.log.Lost() == "" {
		return false
	}
	a.repair.checked = a.synced
	return !a.env.NoLog && a.repair.guard.LostFrom(first-1) != "" && a.noticeLoss(ctx)
}

// noticeLoss reports whether required files have been lost, and starts a repair if so.
func (a *syncActor) noticeLoss(ctx actor.Context) bool {
	if a.env.NoLog {
		return false
	}
	name := a.repair.guard.Lost()
	if name == "" {
		return false
	}
	a.env.Log.Error().Str("file", name).Msg("a file required for recovery was deleted or replaced; writing a snapshot and a new log before " +
		"acknowledging more writes. Make sure that nothing removes files from dataDir or dataLogDir")
	a.repair.needed = true
	a.beginRepair(ctx)
	return true
}

// repairDamage advances the repair of damaged files, during which writes continue.
func (a *syncActor) repairDamage(ctx actor.Context) {
	if a.stopped || a.env.NoLog || a.repair.needed {
		return
	}
	if _, spawned := a.env.System.ProcessRegistry.Get(a.env.Snapshotter); !spawned {
		return
	}
	finish, err := a.repair.guard.RepairDamage(a.env.Clock.MonoUs(), a.env.Tree.LastZxid())
	if err != nil {
		a.logFailed(ctx, err)
	}
	if finish != nil {
		a.takeSnapshot(ctx, finish)
	}
}

// takeSnapshot requests a snapshot. The snapshotter calls done on its own goroutine.
func (a *syncActor) takeSnapshot(ctx actor.Context, done func(messages.Zxid, error)) {
	ctx.Send(a.env.Snapshotter, final.TakeSnapshot{Done: func(s *final.TakenSnapshot, err error) {
		if err != nil {
			done(0, err)
			return
		}
		done(s.Summary.Zxid, s.File.Close())
	}})
}

// logFailed stops the server, unless the error was caused by lost files.
func (a *syncActor) logFailed(ctx actor.Context, err error) {
	if !a.repair.guard.LogFailed() || !a.noticeLoss(ctx) {
		a.fatal(err)
	}
}

// beginRepair starts a repair attempt, unless an attempt is in progress or a new attempt would fail for the same reason as the last.
func (a *syncActor) beginRepair(ctx actor.Context) {
	r := &a.repair
	if r.running || r.shortage != nil && !r.shortage.Over(a.env.Clock.MonoUs()) {
		return
	}
	if _, spawned := a.env.System.ProcessRegistry.Get(a.env.Snapshotter); !spawned {
		return // the pipeline is still starting
	}
	if err := r.guard.Prepare(); err != nil {
		a.repairFailed(ctx, err)
		return
	}
	r.running, r.shortage = true, nil
	self, root := ctx.Self(), a.env.System.Root
	a.takeSnapshot(ctx, func(zxid messages.Zxid, err error) { root.Send(self, snapshotTaken{zxid, err}) })
}

// finishRepair continues the log after the snapshot and acknowledges the waiting transactions.
func (a *syncActor) finishRepair(ctx actor.Context, m snapshotTaken) {
	r := &a.repair
	if r.running = false; a.stopped {
		return
	}
	err := m.err
	if err == nil && m.zxid < r.discarded {
		err = fmt.Errorf("the transactions that arrived while writing the snapshot at %v did not fit into memory", m.zxid)
	}
	if err == nil {
		err = r.guard.Finish(m.zxid, r.logged.Items())
	}
	if errors.Is(err, txnlog.ErrFailed) && !r.guard.LogFailed() {
		a.fatal(err)
		return
	}
	if err != nil {
		a.repairFailed(ctx, err)
		return
	}
	r.needed, r.slow, r.lastErr, r.covered = false, false, "", m.zxid
	a.env.Log.Warn().Stringer("zxid", m.zxid).Msg("repaired the state on disk; the log continues from a new snapshot")
	a.retry(ctx)
	if a.sync(ctx); a.stopped || r.needed {
		return
	}
	if a.env.Role == stage.RoleLeader || a.env.Role == stage.RoleFollower {
		a.acknowledge(ctx, m.zxid)
	}
	a.reportSpace(ctx)
}

// repairFailed causes writes to be rejected until a later attempt succeeds.
func (a *syncActor) repairFailed(ctx actor.Context, err error) {
	r := &a.repair
	if r.slow, r.shortage = true, nil; errors.Is(err, disk.ErrFull) {
		r.shortage = a.env.Store.Shortage(a.log, a.env.Clock.MonoUs())
	}
	if err.Error() != r.lastErr {
		r.lastErr = err.Error()
		a.env.Log.Error().Err(err).Msg("failed to write the state to disk; this server acknowledges no writes until a retry succeeds. " +
			"Do not stop it: its memory may be the only copy")
	}
	a.reportSpace(ctx)
}
