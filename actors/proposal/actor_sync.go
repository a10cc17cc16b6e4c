package proposal

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

type (
	// checkDisk triggers the periodic check of files and free space.
	checkDisk struct{}
	// batchEnded is queued after all messages that were waiting when a batch became durable.
	batchEnded struct{}
	// delayOver ends a batch's flush delay.
	delayOver struct{}
)

// checkInterval is the interval between checkDisk messages.
const checkInterval = time.Second

// syncActor writes the transaction log. It can run on its own goroutine, because disk I/O blocks. The transactions that arrive while it
// waits for the disk form the next batch and share one fsync.
type syncActor struct {
	env      *stage.Env
	log      *txnlog.Log
	batch    []messages.Proposal
	waiting  []messages.Proposal // transactions waiting for log space
	full     bool
	slowMs   int64
	timer    engine.Timer
	stopped  bool
	repair   repair
	relieved bool // this server has been following the leader without logging, and disk space is now available

	arrivals []arrival // arrival times of the transactions in the batch
	delay    delay
	synced   int64        // when the last fsync finished, in monotonic microseconds
	wait     engine.Timer // flush delay timer; nil if the batch is not being delayed
}

// NewSync returns the actor of the sync stage, which writes the transaction log.
func NewSync(env *stage.Env) actor.Actor {
	return &syncActor{
		env: env, log: env.Recovery.Log, full: env.DiskFull, slowMs: env.Options.FsyncWarning.Milliseconds(),
		delay: delay{env.Options.Flush}, synced: env.Clock.MonoUs(), repair: repair{guard: env.Store.Guard(env.Recovery.Log)},
	}
}

// Receive implements actor.Actor.
func (a *syncActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.checkAfter(ctx, 0) // the disk may already be full
		a.markDurable(ctx)   // on a learner, the log has just received the leader's history
	case *messages.Proposals:
		a.received(m.Items)
		a.write(ctx, m)
		if len(a.waiting) > 0 && a.decidesWrites() {
			a.full = false // notify prep again: it would have rejected these writes if it knew that the disk is full
		}
		if a.delay.full(len(a.batch), a.sinceSync) {
			a.sync(ctx)
		}
	case delayOver:
		a.sync(ctx)
	case batchEnded:
		a.markDurable(ctx)
	case stage.RollLog:
		a.roll(ctx)
	case checkDisk:
		a.check(ctx)
	case stage.ProbeDisk:
		a.probe(ctx, m.Idle)
	case snapshotTaken:
		a.finishRepair(ctx, m)
	case stage.Quiesce, stage.QueryTail, stage.TruncateTail, stage.Relink:
		a.changeLeader(ctx)
	case engine.Drained:
		a.syncOrWait(ctx)
	case *actor.Stopping, *actor.Restarting:
		a.stop()
	default:
		a.env.Unexpected(ctx, &a.env.Log)
	}
}

// `received` records the age of the leader's proposals when they reach a follower.
func (a *syncActor) received(items []messages.Proposal) {
	if a.env.Role != stage.RoleFollower {
		return
	}
	a.env.Metrics.LearnerProposals.Add(int64(len(items)))
	a.env.Metrics.ProposalLatency.ObserveAges(a.env.Clock.WallMs(), len(items), func(i int) int64 { return items[i].Header.Made() })
}

// An arrival holds the number of transactions in one message to this stage, and the message's send time in monotonic microseconds.
type arrival struct{ sent, count int64 }

// write appends transactions to the log and records how long they were queued.
func (a *syncActor) write(ctx actor.Context, m *messages.Proposals) {
	metrics, n, began := a.env.Metrics, int64(len(m.Items)), a.env.Clock.MonoUs()
	if m.Sent != 0 {
		metrics.SyncQueueTime.Observe(max(began-m.Sent, 0), n)
		a.arrivals = append(a.arrivals, arrival{m.Sent, n})
	}
	metrics.Timeline.Note(timeline.Proposed, m.Items, m.Sent)
	a.append(ctx, m.Items)
	metrics.SyncTime.Share(a.env.Clock.MonoUs()-began, n)
}

func (a *syncActor) append(ctx actor.Context, items []messages.Proposal) {
	if a.stopped {
		return
	}
	items = after(items, a.repair.covered)
	if len(a.waiting) > 0 || a.repair.needed {
		a.hold(items)
		return
	}
	for i := range items {
		err := a.log.Append(uint64(items[i].Header.Zxid), items[i].Encoded)
		if err == nil {
			continue
		}
		// A log that cannot get its next segment is still intact, and the transaction is not acknowledged yet. This transaction and all
		// later ones wait.
		waits := errors.Is(err, disk.ErrFull) || errors.Is(err, disk.ErrFiles) || disk.Denied(err)
		if !waits || errors.Is(err, txnlog.ErrFailed) {
			if a.logFailed(ctx, fmt.Errorf("failed to append transaction %v to the log: %w", items[i].Header.Zxid, err)); a.stopped {
				return
			}
		}
		a.hold(items[i:])
		items = items[:i]
		break
	}
	a.repair.remember(items, a.env.Tree.LastZxid())
	if len(a.batch) == 0 {
		a.batch = slices.Clip(items) // other stages may share the slice, but none modifies its elements
		return
	}
	a.batch = append(a.batch, items...)
}

// retry appends the transactions that were waiting for space.
func (a *syncActor) retry(ctx actor.Context) {
	items := a.waiting
	a.waiting, a.repair.heldBytes = nil, 0
	a.append(ctx, items)
}

// check performs the periodic check of files and free space. It runs every second, even on an idle server.
func (a *syncActor) check(ctx actor.Context) {
	if a.stopped {
		return
	}
	a.checkAfter(ctx, checkInterval)
	if a.repair.needed {
		a.repair.slow = true
		a.beginRepair(ctx)
	} else if !a.noticeLoss(ctx) {
		a.retry(ctx)
		a.repairDamage(ctx)
	}
	a.reportSpace(ctx)
}

// probe makes an idle disk respond.
func (a *syncActor) probe(ctx actor.Context, idle time.Duration) {
	if a.stopped || a.full || a.repair.needed || a.env.NoLog || a.sinceSync() < idle.Microseconds() {
		return
	}
	before := a.env.Clock.MonoUs()
	if err := a.log.Probe(); err != nil {
		a.logFailed(ctx, fmt.Errorf("failed to sync the transaction log: %w", err))
	}
	now := a.env.Clock.MonoUs()
	a.env.Metrics.LastFsync.Probed(now-before, now)
}

func (a *syncActor) sinceSync() int64 { return a.env.Clock.MonoUs() - a.synced }

// syncOrWait makes the batch durable, unless it should wait for more transactions. Each new transaction restarts the idle timer.
func (a *syncActor) syncOrWait(ctx actor.Context) {
	wait := a.delay.wait(len(a.batch), a.sinceSync)
	if wait <= 0 || a.stopped {
		a.sync(ctx)
		return
	}
	a.stopWaiting()
	self, root := ctx.Self(), a.env.System.Root
	a.wait = a.env.Clock.After(time.Duration(wait)*time.Microsecond, func() { root.Send(self, delayOver{}) })
}

func (a *syncActor) stopWaiting() {
	if a.wait != nil {
		a.wait.Stop()
		a.wait = nil
	}
}

// sync makes the batch durable and only then passes it on. A failure is fatal, because the state on disk is unknown after a failed
// fsync. The process exits, and recovery at the next start determines what was written.
func (a *syncActor) sync(ctx actor.Context) {
	if a.stopped {
		return
	}
	if len(a.batch) == 0 || a.repair.needed {
		if len(a.waiting) > 0 && !a.full {
			a.reportSpace(ctx)
		}
		return
	}
	a.stopWaiting()
	before := a.env.Clock.MonoUs()
	if err := a.log.Sync(); err != nil {
		a.logFailed(ctx, fmt.Errorf("failed to sync the transaction log: %w", err))
		return
	}
	a.synced = a.env.Clock.MonoUs()
	if a.batchLost(ctx) {
		return
	}
	took := a.synced - before
	a.env.Metrics.FsyncTime.Observe(took, 1)
	a.env.Metrics.LastFsync.Wrote(took, a.synced)
	a.env.Metrics.Timeline.Synced(a.batch, before, a.synced)
	if observe := a.env.Metrics.StepObserver.Load(); observe != nil {
		(*observe)(engine.Step{Actor: stage.NameSync, Message: "fsync", BeganUs: before}, &messages.Proposals{Items: a.batch})()
	}
	a.measure()
	if took/1000 > a.slowMs {
		a.env.Metrics.FsyncSlow.Inc()
		a.env.Log.Warn().Int64("ms", took/1000).Int("transactions", len(a.batch)).
			Msg("slow fsync of the transaction log is delaying writes (fsync.warningthresholdms)")
	}
	a.pass(ctx)
	a.batch = nil
	a.reportSpace(ctx)
	ctx.Send(ctx.Self(), batchEnded{})
}

// measure records the metrics of a durable batch. Every queued transaction is included in the next fsync, so the queue length equals
// the batch size.
func (a *syncActor) measure() {
	m, n := a.env.Metrics, int64(len(a.batch))
	m.SyncBatch.Observe(n, 1)
	m.SyncQueue.Observe(n, 1)
	for _, c := range a.arrivals {
		m.SyncTotalTime.Observe(max(a.synced-c.sent, 0), c.count)
	}
	a.arrivals = a.arrivals[:0]
}

// markDurable writes a marker to the log that shows that the last batch is durable. It is skipped if the next batch is about to be
// written, which has the same effect. Without the marker, recovery after a crash would mistake corruption in the last batch for an
// unacknowledged partial write, and would truncate the batch.
func (a *syncActor) markDurable(ctx actor.Context) {
	if a.stopped || len(a.batch) > 0 || a.repair.needed {
		return
	}
	if err := a.log.Mark(); err != nil {
		a.logFailed(ctx, err)
	}
}

// `pass` reports that the batch is durable. On a standalone server, this commits the batch. An observer sends no
// acknowledgment.
func (a *syncActor) pass(ctx actor.Context) {
	switch {
	case a.env.Role == stage.RoleLeader, a.env.Role == stage.RoleFollower:
		a.env.Metrics.ProposalAckLatency.ObserveAges(a.env.Clock.WallMs(), len(a.batch),
			func(i int) int64 { return a.batch[i].Header.Made() })
		a.acknowledge(ctx, a.batch[len(a.batch)-1].Header.Zxid)
	case a.env.Role == stage.RoleStandalone:
		ctx.Send(a.env.Commit, &messages.Committed{Items: a.batch, Sent: a.synced})
	}
}

// acknowledge reports that the log is durable up to a zxid. The Ack must be on its way to the leader before a follower commits by itself
// (cluster/zab/follower_commit.go).
func (a *syncActor) acknowledge(ctx actor.Context, zxid messages.Zxid) {
	ctx.Send(a.env.Leader, &messages.Ack{Server: a.env.Options.SessionServer, Zxid: zxid})
	if a.env.Options.FollowerCommit && a.env.Role == stage.RoleFollower {
		ctx.Send(a.env.Member, &messages.Ack{Server: a.env.Options.SessionServer, Zxid: zxid})
	}
}

// roll starts a new log segment if there is space for one. Skipping the new segment is harmless: its only benefit is that more of the
// log can be purged later.
func (a *syncActor) roll(ctx actor.Context) {
	if a.stopped || a.repair.needed || a.noticeLoss(ctx) {
		return
	}
	if err := a.log.Reserve(); err != nil {
		a.env.Log.Warn().Err(err).Msg("failed to create a new transaction log segment; continuing in the current one")
		a.reportSpace(ctx)
		return
	}
	if err := a.log.Roll(); err != nil {
		a.logFailed(ctx, err)
	}
}

func (a *syncActor) checkAfter(ctx actor.Context, after time.Duration) {
	self, root := ctx.Self(), a.env.System.Root
	a.timer = a.env.Clock.After(after, func() { root.Send(self, checkDisk{}) })
}

func (a *syncActor) fatal(err error) {
	a.stopped = true
	a.batch, a.waiting = nil, nil
	a.env.Fatal(err)
}

// stop writes the accepted transactions to the log without acknowledging them.
func (a *syncActor) stop() {
	a.stopWaiting()
	if a.timer != nil {
		a.timer.Stop()
	}
	if a.stopped {
		return
	}
	a.stopped = true
	if shortage := a.env.Recovery.Full; shortage != nil && a.relieved {
		shortage.SaveLater(a.env.Tree)
		return
	}
	if !a.env.NoLog && a.repair.guard.Defer(a.env.Tree, a.repair.logged.Items()) {
		return
	}
	if err := a.repair.guard.Release(); err != nil {
		a.env.Log.Error().Err(err).Msg("failed to close the transaction log; the next start will recover what was written")
	}
}
