package final

import (
	"math/rand/v2"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A portion is what is copied from the tree while final may not write: about a tenth of a millisecond. It has at most
// snapshotPortion nodes, and ends after the node that passes portionBytes. The file is written when final may go on again,
// so a slow disk delays nobody else.
const (
	snapshotPortion = 256
	portionBytes    = 256 << 10
)

type (
	snapshotBegun struct {
		by    *snapshotterActor // the snapshotter that asked
		image *tree.Snapshot
	}
	nextPortion struct{}
)

// snapshotterActor writes a snapshot from time to time. It has a goroutine of its own, because it writes files. Final gives
// it an image of the tree at one zxid, and it writes that image in portions; the tree keeps the former state of nodes that
// change meanwhile.
type snapshotterActor struct {
	env     *stage.Env
	rand    *rand.Rand
	count   int64 // transactions since the last snapshot; with SnapByTreeSize, operations
	bytes   int64 // of log since the last snapshot
	limit   int64 // at which count the next one is due
	image   *tree.Snapshot
	writer  *snapshot.Writer
	copied  copiedRecords
	started int64 // monotonic microseconds
	begun   int64 // the same as milliseconds since 1970
	worked  int64 // microseconds since the last pause
	written int64 // bytes of the image so far
	pace    pace
	timer   engine.Timer // of a pause
	asked   bool
	wanted  []TakeSnapshot // that the next snapshot serves
	served  []TakeSnapshot // by the one that is being written
	purging purging
	retry   retry
	interim interim
}

// copiedRecords are encoded records of an image, one behind the other.
type copiedRecords struct {
	bytes []byte
	ends  []int
	kinds []byte
}

func (c *copiedRecords) add(kind byte, record []byte) error {
	c.bytes = append(c.bytes, record...)
	c.ends, c.kinds = append(c.ends, len(c.bytes)), append(c.kinds, kind)
	return nil
}

// moveTo passes all records to emit and forgets them.
func (c *copiedRecords) moveTo(emit func(kind byte, record []byte) error) error {
	begin := 0
	for i, end := range c.ends {
		if err := emit(c.kinds[i], c.bytes[begin:end]); err != nil {
			return err
		}
		begin = end
	}
	if c.bytes = c.bytes[:0]; cap(c.bytes) > 4*portionBytes {
		c.bytes = nil // one large value is no reason to keep so much
	}
	c.ends, c.kinds = c.ends[:0], c.kinds[:0]
	return nil
}

// NewSnapshotter makes the stage that writes snapshots in the background.
func NewSnapshotter(env *stage.Env) actor.Actor {
	var seed [32]byte
	env.FillRandom(seed[:])
	a := &snapshotterActor{env: env, rand: rand.New(rand.NewChaCha8(seed)), count: env.Recovery.Replayed}
	a.limit = a.draw()
	if env.Options.SnapByTreeSize {
		a.count = env.Recovery.Operations
	}
	return a
}

// draw picks the next distance between snapshots from [n/2, n], so that the members of an ensemble don't all write
// theirs at the same moment.
func (a *snapshotterActor) draw() int64 {
	n := int64(a.env.Options.SnapCount)
	return n - a.rand.Int64N(n/2+1)
}

// Receive implements actor.Actor.
func (a *snapshotterActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.retry.self = ctx.Self()
		// A predecessor that failed may have left an image open, and final has only one at a time.
		ctx.Send(a.env.Final, endSnapshot{})
		a.beginPurging(ctx)
		a.measureLog()
		a.scheduleRetry()
		a.scheduleQuietCheck(ctx)
	case checkQuiet:
		a.checkQuiet(ctx)
	case retryJobs:
		a.retryJobs(ctx)
	case purgeNow:
		a.beginPurging(ctx)
	case *messages.DiskSpace:
		a.diskFull()
	case *messages.Applied:
		a.add(m)
		a.consider(ctx)
	case TakeSnapshot:
		a.take(ctx, m)
	case snapshotBegun:
		if m.by == a { // otherwise it was for a predecessor, and is closed already
			a.begin(ctx, m.image)
		}
	case nextPortion:
		a.portion(ctx)
	case stage.Relink:
		a.env.Relink(m)
	case *actor.Stopping, *actor.Restarting:
		a.purging.stop()
		a.retry.stop()
		a.interim.stop()
		a.abort(ctx, nil)
		a.reject(errStopped)
	default:
		a.env.Unexpected(ctx, &a.env.Log)
	}
}

// measureLog counts the log that earlier pipelines have written since the last snapshot, so that restarts and elections do not postpone
// the snapshot that SnapSizeLimit requires on a small disk.
func (a *snapshotterActor) measureLog() {
	if !a.env.Options.SnapByTreeSize || a.env.NoLog {
		return
	}
	zxid, _ := a.env.Store.NewestSnapshot()
	if bytes, err := a.env.Store.LogBytesBehind(zxid); err == nil {
		a.bytes = bytes
	}
}

func (a *snapshotterActor) add(m *messages.Applied) {
	a.bytes += m.Bytes
	a.interim.operations += m.Operations + m.Bytes/operationBytes
	if a.env.Options.SnapByTreeSize {
		a.count += m.Operations
	} else {
		a.count += m.Count
	}
}

// baseTurnover plus a random number from 0.5 to 1 is the tree.Tree.Turnover at which a snapshot is due. Each logged operation therefore
// pays for less than one node of a snapshot, whatever the size of the tree and the write rate. A higher value lengthens startup.
const baseTurnover = 0.65

// due reports whether the log has grown enough for the next snapshot.
func (a *snapshotterActor) due() bool {
	o := a.env.Options
	due := a.count >= a.limit
	if due && o.SnapByTreeSize {
		limit := baseTurnover + float64(a.limit)/float64(o.SnapCount)
		a.env.Tree.Peek(func(t *tree.Tree) { due = a.interim.covered+t.Turnover() >= limit })
	}
	return due || a.bytes >= o.SnapSizeLimit
}

func (a *snapshotterActor) consider(ctx actor.Context) {
	if !a.env.NoLog && !a.asked && (len(a.wanted) > 0 || a.due()) {
		a.ask(ctx)
	}
}

// ask starts a regular snapshot.
func (a *snapshotterActor) ask(ctx actor.Context) {
	a.interim.covered = 0
	a.served, a.wanted = a.wanted, nil
	a.count, a.bytes, a.limit = 0, 0, a.draw()
	a.requestImage(ctx)
}

func (a *snapshotterActor) requestImage(ctx actor.Context) {
	a.asked = true
	ctx.Send(a.env.Sync, stage.RollLog{})
	ctx.Send(a.env.Final, beginSnapshot{by: a})
}

func (a *snapshotterActor) begin(ctx actor.Context, image *tree.Snapshot) {
	a.image, a.started, a.begun = image, a.env.Clock.MonoUs(), a.env.Clock.WallMs()
	a.written = 0
	a.pace.begin(a.fsyncs())
	w, err := a.env.Store.CreateSnapshot(image.Zxid())
	if err != nil {
		a.abort(ctx, err)
		return
	}
	a.writer = w
	ctx.Send(ctx.Self(), nextPortion{})
}

// portion writes some nodes and sends itself a message for the next ones, so that a stop can come in between.
func (a *snapshotterActor) portion(ctx actor.Context) {
	if a.writer == nil {
		return
	}
	began := a.env.Clock.MonoUs()
	done, err := a.copyPortion()
	a.written += int64(len(a.copied.bytes))
	if err == nil {
		err = a.copied.moveTo(a.writer.Append)
	}
	a.worked += a.env.Clock.MonoUs() - began
	switch {
	case err != nil:
		a.abort(ctx, err)
	case !done && a.interim.writing > 0 && a.interimMustYield():
		a.interim.abandoned(a.written)
		a.abort(ctx, nil)
		a.consider(ctx)
	case !done:
		a.next(ctx)
	default:
		a.finish(ctx)
	}
}

// copyPortion need not wait for a large transaction, because the image keeps the previous state of the nodes that each step changes.
func (a *snapshotterActor) copyPortion() (done bool, err error) {
	a.env.Tree.Peek(func(*tree.Tree) {
		for n := 0; n < snapshotPortion && len(a.copied.bytes) < portionBytes && !done && err == nil; n++ {
			done, err = a.image.Next(a.copied.add, 1)
		}
	})
	return done, err
}

// next goes on with the next portion, after a pause if one is due.
func (a *snapshotterActor) next(ctx actor.Context) {
	if a.worked < workTime {
		ctx.Send(ctx.Self(), nextPortion{})
		return
	}
	self, root := ctx.Self(), a.env.System.Root
	rest := a.pace.rest(workPeriod{
		worked: a.worked, written: a.written, grown: a.bytes, maxLogBytes: a.env.Options.SnapSizeLimit,
		awaited: len(a.served)+len(a.wanted) > 0, quiet: a.quiet(), fsyncs: a.fsyncs(),
	})
	a.worked = 0
	a.timer = a.env.Clock.After(rest, func() { root.Send(self, nextPortion{}) })
}

// fsyncs counts those of the log so far.
func (a *snapshotterActor) fsyncs() fsyncs {
	time, count := a.env.Metrics.FsyncTime.Totals()
	return fsyncs{time, count}
}

func (a *snapshotterActor) finish(ctx actor.Context) {
	about := a.image.Summary()
	info, err := a.writer.Commit()
	a.writer = nil
	if err != nil {
		a.abort(ctx, err)
		return
	}
	a.interim.written(info.Path)
	a.release(ctx)
	ms := (a.env.Clock.MonoUs() - a.started) / 1000
	m := a.env.Metrics
	m.Snapshots.Inc()
	a.report(snapshotJob, nil)
	m.SnapshotTime.Observe(ms, 1)
	a.env.Log.Info().Stringer("zxid", about.Zxid).Int64("ms", ms).Bool("interim", a.interim.newest != "").Msg("snapshot written")
	a.deliver(info.Path, about)
	a.removeReplaced()
	a.purgeAfterSnapshot(info.Path)
	a.consider(ctx)
}

// abort gives up a snapshot. Nothing is lost, as the log has everything.
func (a *snapshotterActor) abort(ctx actor.Context, err error) {
	if a.timer != nil {
		a.timer.Stop()
	}
	a.copied = copiedRecords{}
	if a.writer != nil {
		a.writer.Abort()
		a.writer = nil
	}
	a.release(ctx)
	if err != nil {
		a.reject(err)
		a.env.Metrics.SnapshotErrors.Inc()
		a.report(snapshotJob, err)
		a.env.Log.Error().Err(err).Msg("snapshot failed; no data is lost because the log is kept, and the snapshot will be retried")
	}
}

func (a *snapshotterActor) release(ctx actor.Context) {
	if a.image != nil {
		a.pace.end(a.fsyncs())
		ctx.Send(a.env.Final, endSnapshot{a.image})
		a.image = nil
	}
	a.asked, a.interim.writing = false, 0
}
