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
	// checkDisk is the timer for the periodic check of files and free space.
	checkDisk struct{}
	// batchEnded comes behind all that was waiting when a batch had become durable.
	batchEnded struct{}
	// delayOver ends the wait of a batch.
	delayOver struct{}
)

// checkInterval is the time between two such checks.
const checkInterval = time.Second

// headroomLow is the number of reserved bytes of log below which writes are rejected. Everything that has been accepted by
// then, and the ends of all sessions, must still fit.
const headroomLow = 24 << 20

// syncActor writes the log. It has a goroutine of its own, because a disk blocks. What comes while it waits for the disk is
// the next batch, with one fsync for all of it.
type syncActor struct {
	env      *stage.Env
	log      *txnlog.Log
	batch    []messages.Proposal
	waiting  []messages.Proposal // for room in the log
	full     bool
	slowMs   int64
	timer    engine.Timer
	stopped  bool
	repair   repair
	relieved bool // this server follows in memory only, and has found free space

	came   []arrival // of what is in the batch
	delay  delay
	synced int64        // when the last fsync ended, monotonic microseconds
	wait   engine.Timer // of the batch; nil: it doesn't wait
}

// NewSync makes the sync stage, which writes the transaction log.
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
		a.checkAfter(ctx, 0) // the disk may have been full before
		a.attest(ctx)        // a learner has taken its leader's history into the log
	case *messages.Proposals:
		a.received(m.Items)
		a.write(ctx, m)
		if len(a.waiting) > 0 && a.decidesWrites() {
			a.full = false // tells prep again: it doesn't know, or it would have rejected these
		}
		if a.delay.full(len(a.batch), a.sinceSync) {
			a.sync(ctx)
		}
	case delayOver:
		a.sync(ctx)
	case batchEnded:
		a.attest(ctx)
	case stage.RollLog:
		a.roll(ctx)
	case checkDisk:
		a.check(ctx)
	case snapshotTaken:
		a.finishRepair(ctx, m)
	case stage.Quiesce:
		a.quiesce(ctx, m)
	case stage.Relink:
		a.env.Relink(m)
		a.full = a.full || len(a.waiting) > 0
		a.space(ctx)
	case engine.Drained:
		a.syncOrWait(ctx)
	case *actor.Stopping, *actor.Restarting:
		a.stop()
	default:
		a.env.Unexpected(ctx, &a.env.Log)
	}
}

// received notes how old a leader's proposals are when a follower has them.
func (a *syncActor) received(items []messages.Proposal) {
	if a.env.Role != stage.RoleFollower {
		return
	}
	a.env.Metrics.LearnerProposals.Add(int64(len(items)))
	a.env.Metrics.ProposalLatency.ObserveAges(a.env.Clock.WallMs(), len(items), func(i int) int64 { return items[i].Header.Made() })
}

// arrival is when some transactions were sent here, monotonic microseconds, and how many.
type arrival struct{ sent, count int64 }

// write appends transactions to the log, and notes how long they have waited for that.
func (a *syncActor) write(ctx actor.Context, m *messages.Proposals) {
	metrics, n, began := a.env.Metrics, int64(len(m.Items)), a.env.Clock.MonoUs()
	if m.Sent != 0 {
		metrics.SyncQueueTime.Observe(max(began-m.Sent, 0), n)
		a.came = append(a.came, arrival{m.Sent, n})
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
		// Without space the log still works, and the transaction has not been acknowledged: it waits, with all that follow it.
		if noSpace := errors.Is(err, disk.ErrFull) || errors.Is(err, disk.ErrFiles); !noSpace || errors.Is(err, txnlog.ErrFailed) {
			if a.logFailed(ctx, fmt.Errorf("log transaction %v: %w", items[i].Header.Zxid, err)); a.stopped {
				return
			}
		}
		a.hold(items[i:])
		items = items[:i]
		break
	}
	a.repair.remember(items, a.env.Tree.LastZxid())
	if len(a.batch) == 0 {
		a.batch = slices.Clip(items) // other stages may share the slice, and nobody changes its elements
		return
	}
	a.batch = append(a.batch, items...)
}

// retry appends what has waited for room.
func (a *syncActor) retry(ctx actor.Context) {
	items := a.waiting
	a.waiting, a.repair.heldBytes = nil, 0
	a.append(ctx, items)
}

// check runs each second, also on an idle server.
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
	}
	a.space(ctx)
}

func (a *syncActor) sinceSync() int64 { return a.env.Clock.MonoUs() - a.synced }

// syncOrWait makes the batch durable, unless it is to wait for more transactions. Each that comes begins the idle time anew.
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

// sync makes the batch durable and only then passes it on. A failure is final: after a failed fsync nobody knows what is on
// disk. So the process ends, and the next start finds out.
func (a *syncActor) sync(ctx actor.Context) {
	if a.stopped {
		return
	}
	if len(a.batch) == 0 || a.repair.needed {
		if len(a.waiting) > 0 && !a.full {
			a.space(ctx)
		}
		return
	}
	a.stopWaiting()
	before := a.env.Clock.MonoUs()
	if err := a.log.Sync(); err != nil {
		a.logFailed(ctx, fmt.Errorf("make the log durable: %w", err))
		return
	}
	a.synced = a.env.Clock.MonoUs()
	if a.batchLost(ctx) {
		return
	}
	took := a.synced - before
	a.env.Metrics.FsyncTime.Observe(took, 1)
	a.env.Metrics.Timeline.Synced(a.batch, before, a.synced)
	a.measure()
	if took/1000 > a.slowMs {
		a.env.Metrics.FsyncSlow.Inc()
		a.env.Log.Warn().Int64("ms", took/1000).Int("transactions", len(a.batch)).
			Msg("fsync of the transaction log was slow (fsync.warningthresholdms); writes wait for it")
	}
	a.pass(ctx)
	a.batch = nil
	a.space(ctx)
	ctx.Send(ctx.Self(), batchEnded{})
}

// measure notes what has become durable. What waits for the disk goes with its next fsync, so that the queue is as long as the batch.
func (a *syncActor) measure() {
	m, n := a.env.Metrics, int64(len(a.batch))
	m.SyncBatch.Observe(n, 1)
	m.SyncQueue.Observe(n, 1)
	for _, c := range a.came {
		m.SyncTotalTime.Observe(max(a.synced-c.sent, 0), c.count)
	}
	a.came = a.came[:0]
}

// attest lets the log say that its last batch is durable, unless the next batch is about to say so. After a kill, damage to that batch
// would otherwise be taken for a write that nobody was told of, and be cut off.
func (a *syncActor) attest(ctx actor.Context) {
	if a.stopped || len(a.batch) > 0 || a.repair.needed {
		return
	}
	if err := a.log.Mark(); err != nil {
		a.logFailed(ctx, err)
	}
}

// quiesce answers when everything is on disk. It doesn't answer while something waits for room or for a repair, and the transfer of
// leadership times out.
func (a *syncActor) quiesce(ctx actor.Context, m stage.Quiesce) {
	a.sync(ctx)
	if !a.stopped && len(a.waiting) == 0 && !a.repair.needed {
		ctx.Send(m.To, stage.Quiet{Stage: stage.NameSync})
	}
}

// pass reports what is durable. On a server that runs alone that is committed. An observer's log doesn't count.
func (a *syncActor) pass(ctx actor.Context) {
	switch {
	case a.env.Role == stage.RoleLeader, a.env.Role == stage.RoleFollower:
		a.env.Metrics.ProposalAckLatency.ObserveAges(a.env.Clock.WallMs(), len(a.batch),
			func(i int) int64 { return a.batch[i].Header.Made() })
		last := a.batch[len(a.batch)-1].Header.Zxid
		ctx.Send(a.env.Leader, &messages.Ack{Server: a.env.Options.SessionServer, Zxid: last})
	case a.env.Role == stage.RoleStandalone:
		ctx.Send(a.env.Commit, &messages.Committed{Items: a.batch, Sent: a.synced})
	}
}

// roll begins a new segment if there is room for one. It need not succeed: it only lets purging remove more.
func (a *syncActor) roll(ctx actor.Context) {
	if a.stopped || a.repair.needed || a.noticeLoss(ctx) {
		return
	}
	if err := a.log.Reserve(); err != nil {
		a.env.Log.Warn().Err(err).Msg("no room for a new segment of the transaction log; it goes on in the old one")
		a.space(ctx)
		return
	}
	if err := a.log.Roll(); err != nil {
		a.logFailed(ctx, err)
	}
}

// space tells whoever rejects writes when the log is about to run out of room, and when there is room again.
func (a *syncActor) space(ctx actor.Context) {
	room, err := a.log.Headroom()
	full := len(a.waiting) > 0 || (err != nil && room < headroomLow)
	if shortage := a.env.Recovery.Full; shortage != nil { // this server follows in memory only
		a.relieved = a.relieved || shortage.Over(a.env.Clock.MonoUs())
		full = !a.relieved
	} else if a.repair.needed {
		full, err = a.repair.slow, nil // a quick repair only delays writes
	}
	a.env.Metrics.DiskFull.Store(full)
	if err != nil && full && !a.full {
		a.env.Log.Error().Err(err).Msg("the transaction log can't begin its next file; trying again each second")
		if a.env.Snapshotter != nil {
			ctx.Send(a.env.Snapshotter, &messages.DiskSpace{Full: true, Free: room}) // there may be old files to remove
		}
	}
	if full || a.full || a.env.Recovery.Full != nil {
		// While the disk is full this is repeated with each check: the first message may have come before prep existed.
		a.full = full
		ctx.Send(a.writesRejecter(), &messages.DiskSpace{Full: full, Free: room})
		if a.env.Role == stage.RoleLeader {
			ctx.Send(a.env.Member, &messages.DiskSpace{Full: full, Free: room}) // the successor in a transfer of leadership may have room
		}
	}
}

// decidesWrites reports whether this server has prep.
func (a *syncActor) decidesWrites() bool {
	return a.env.Role != stage.RoleFollower && a.env.Role != stage.RoleObserver
}

// writesRejecter rejects writes while the disk is full: prep, or on a learner the learner's actor.
func (a *syncActor) writesRejecter() *actor.PID {
	if a.decidesWrites() {
		return a.env.Writes
	}
	return a.env.Member
}

// NoRoom tells whether a log has too little room to accept writes. Prep must know before the first write comes: a write that
// it accepts waits for room, and so do the rejections of all later writes.
func NoRoom(log *txnlog.Log) bool {
	room, err := log.Headroom()
	return err != nil && room < headroomLow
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

// stop writes what was accepted. Nobody hears of it, but it is in the log.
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
	if err := a.log.Close(); err != nil {
		a.env.Log.Error().Err(err).Msg("closing the transaction log failed; the next start reads what is there")
	}
}
