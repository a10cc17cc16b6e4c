package zab

import (
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

const (
	partBytes   = 256 << 10 // bytes of one part
	partsAhead  = 8         // parts on the way
	bytesAhead  = 8 << 20   // … as long as they aren't longer than that together; a part may have a long transaction
	leastLog    = 16 << 20  // bytes of log that are sent in any case rather than a snapshot
	reportEvery = 5_000_000 // microseconds between two lines on progress
)

// syncSenderActor sends one learner what it lacks: from the leader's window, its log or its newest snapshot, in parts, of which
// a bounded number is on the way. It reads the disk, so it has a goroutine of its own.
type syncSenderActor struct {
	env     *Environment
	handler *actor.PID
	link    *actor.PID
	server  messages.ServerID
	begin   *BeginSync
	log     zerolog.Logger
	release func()

	last     messages.Zxid // of the learner
	todo     SyncPlan      // when it is the learner's turn
	mode     string
	snapshot *snapshot.Reader
	reader   *txnlog.Reader
	from     int // index into the window of what is still to be sent
	credits  int
	ahead    []int // bytes of each part on the way
	waiting  bool  // for Truncated
	sent     int64
	started  int64
	told     int64
}

func newSyncSender(env *Environment, handler, link *actor.PID, server messages.ServerID, b *BeginSync) *actor.Props {
	return env.Runtime.PinnedProps("syncsender", func() actor.Actor {
		return &syncSenderActor{
			env: env, handler: handler, link: link, server: server, begin: b, last: b.Last, credits: partsAhead,
			log: env.Runtime.Log.With().Str("component", "syncsender").Uint8("server", uint8(server)).Logger(),
		}
	})
}

// Receive implements actor.Actor.
func (a *syncSenderActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.release = a.env.Store.Hold()
		a.started = a.env.Runtime.Clock.MonoUs()
		a.told = a.started
		a.plan(ctx)
	case *messages.Truncated:
		a.truncated(ctx, m)
	case *SyncSlot:
		a.begins(ctx)
	case *messages.SnapCredit:
		a.credits++
		if len(a.ahead) > 0 {
			a.ahead = a.ahead[1:]
		}
		a.sendParts(ctx)
	case *actor.Stopping, *actor.Restarting:
		a.close()
	default:
		a.env.Runtime.Unexpected(ctx, &a.log)
	}
}

func (a *syncSenderActor) close() {
	if a.snapshot != nil {
		_ = a.snapshot.Close()
		a.snapshot = nil
	}
	if a.reader != nil {
		_ = a.reader.Close()
		a.reader = nil
	}
	if a.release != nil {
		a.release()
	}
}

func (a *syncSenderActor) plan(ctx actor.Context) {
	// A snapshot would replace transactions that a durable consumer has not processed, and the learner needs them if it leads next.
	snapshot, size := a.env.Store.NewestSnapshot()
	// A tree that has only grown is mostly in the log. If the log cannot be listed, planSync reports that where it matters.
	logged, _ := a.env.Store.LogBytesBehind(snapshot)
	ctx.Send(a.handler, syncPlanned{snapshotBytes: size + logged})
	o := SyncOptions{SnapshotFactor: a.env.SnapshotFactor, LogBytes: max(leastLog, a.env.Store.RetainLimit(snapshot))}
	if a.begin.ownData {
		o = SyncOptions{LogBytes: math.MaxInt64}
	}
	p, err := planSync(a.last, a.begin, storeView{a.env.Store}, o)
	if err != nil {
		a.fail(ctx, err)
		return
	}
	if err := a.check(ctx, p); err != nil {
		a.fail(ctx, err)
		return
	}
	if p.Step == SendTruncate {
		a.waiting = true
		a.log.Info().Stringer("from", a.last).Stringer("after", p.After).Msg("the learner has transactions that were never committed: TRUNC")
		ctx.Send(a.link, &messages.Truncate{After: p.After})
		return
	}
	a.todo = p
	want := wantSlot{kind: syncDiff, last: a.last}
	if p.Step == SendSnapshot {
		want.kind = syncSnapshot
	}
	ctx.Send(a.handler, want)
}

// check lets the learner compare the last transaction that both should have, before its history is changed. A majority that was restarted
// without its data assigns the same zxids to different transactions, so comparing zxids alone is not enough. The cost is that each side
// reads one log file.
func (a *syncSenderActor) check(ctx actor.Context, p SyncPlan) error {
	common := a.last
	switch p.Step {
	case SendSnapshot:
		return nil
	case SendTruncate:
		common = p.After
	}
	sum, ok, err := a.env.Store.TxnSum(common)
	if ok {
		ctx.Send(a.link, &messages.HistoryCheck{Zxid: common, Sum: sum})
	}
	return err
}

// begins carries the plan out.
func (a *syncSenderActor) begins(ctx actor.Context) {
	var err error
	switch p := a.todo; p.Step {
	case SendWindow:
		a.mode, a.from = "DIFF from memory", p.From
	case SendLog:
		a.mode = "DIFF from the log"
		err = a.openLog(p.After)
	case SendSnapshot:
		a.mode = "SNAP"
		err = a.openSnapshot(ctx)
	}
	if err != nil {
		a.fail(ctx, err)
		return
	}
	if a.todo.Step == SendSnapshot {
		a.env.Runtime.Metrics.SnapSyncs.Inc()
	} else {
		a.env.Runtime.Metrics.DiffSyncs.Inc()
	}
	a.sendParts(ctx)
}

func (a *syncSenderActor) truncated(ctx actor.Context, m *messages.Truncated) {
	if !a.waiting || m.Last >= a.last {
		a.end(ctx, fmt.Sprintf("unexpected truncation result: the learner reports that its log ends at %v", m.Last))
		return
	}
	a.waiting, a.last = false, m.Last
	a.plan(ctx)
}

func (a *syncSenderActor) openLog(after messages.Zxid) (err error) {
	a.reader, err = a.env.Store.ReadLog(after)
	a.last = after
	return err
}

func (a *syncSenderActor) openSnapshot(ctx actor.Context) (err error) {
	if a.snapshot, err = a.env.Store.OpenNewestSnapshot(); err != nil {
		return err
	}
	info := a.snapshot.Info()
	ctx.Send(a.link, &messages.SnapBegin{Zxid: messages.Zxid(info.Zxid), Bytes: info.FileBytes})
	return nil
}

// maxBytesAhead limits the unacknowledged bytes. It follows the size of the leader's window, which is smaller on a server with little
// memory, because after a restore the leader sends snapshots to all learners while it still holds the previous tree.
func (a *syncSenderActor) maxBytesAhead() int64 {
	if window := a.env.Limits.WindowBytes; window > 0 {
		return min(max(window/8, 2*partBytes), bytesAhead)
	}
	return bytesAhead
}

// sendParts sends parts while there is credit.
func (a *syncSenderActor) sendParts(ctx actor.Context) {
	for a.credits > 0 && a.mode != "" && !a.waiting && int64(a.bytesAhead()) < a.maxBytesAhead() {
		done, err := a.part(ctx)
		if err != nil {
			a.fail(ctx, err)
			return
		}
		if done {
			a.finish(ctx)
			return
		}
	}
	a.progress()
}

func (a *syncSenderActor) bytesAhead() (sum int) {
	for _, n := range a.ahead {
		sum += n
	}
	return sum
}

// part sends the next one: of the snapshot, then of the log, then of the window.
func (a *syncSenderActor) part(ctx actor.Context) (done bool, err error) {
	switch {
	case a.snapshot != nil:
		return false, a.snapshotPart(ctx)
	case a.reader != nil:
		return false, a.logPart(ctx)
	case a.from < len(a.begin.Window):
		a.windowPart(ctx)
		return false, nil
	}
	return true, nil
}

func (a *syncSenderActor) snapshotPart(ctx actor.Context) error {
	// Growing the chunk would allocate several times its size, and after a restore the leader still holds two trees.
	chunk := make([]byte, 0, partBytes+partBytes/8)
	for len(chunk) < partBytes {
		kind, record, err := a.snapshot.Next()
		if errors.Is(err, io.EOF) {
			zxid := messages.Zxid(a.snapshot.Info().Zxid)
			a.send(ctx, &messages.SnapChunk{Records: chunk, Last: true}, len(chunk))
			_ = a.snapshot.Close()
			a.snapshot = nil
			return a.behind(zxid)
		}
		if err != nil {
			return err
		}
		chunk = snapshot.AppendRecord(chunk, kind, record)
	}
	a.send(ctx, &messages.SnapChunk{Records: chunk}, len(chunk))
	return nil
}

// behind goes on with what follows a snapshot: the window, if it reaches back so far, or the log.
func (a *syncSenderActor) behind(zxid messages.Zxid) error {
	a.last = zxid
	if zxid < a.begin.Base {
		return a.openLog(zxid)
	}
	p := planWindow(zxid, a.begin)
	if p.Step != SendWindow {
		return fmt.Errorf("the snapshot at %v is not part of the history that starts at %v", zxid, a.begin.Base)
	}
	a.from = p.From
	return nil
}

func (a *syncSenderActor) logPart(ctx actor.Context) error {
	var items []messages.Proposal
	bytes := 0
	for bytes < partBytes && a.last < a.begin.Base {
		rec, err := a.reader.Next()
		if err != nil {
			return fmt.Errorf("read the log from %v to %v: %w", a.last, a.begin.Base, err)
		}
		encoded := append([]byte(nil), rec.Body...)
		items = append(items, messages.Proposal{Encoded: encoded})
		bytes += len(encoded)
		a.last = messages.Zxid(rec.Zxid)
	}
	if a.last > a.begin.Base {
		return fmt.Errorf("the log does not contain %v: it skips to %v", a.begin.Base, a.last)
	}
	if a.last == a.begin.Base {
		_ = a.reader.Close()
		a.reader = nil
	}
	if len(items) > 0 {
		a.send(ctx, &messages.History{Items: items}, bytes)
	}
	return nil
}

func (a *syncSenderActor) windowPart(ctx actor.Context) {
	bytes, n := 0, a.from
	for n < len(a.begin.Window) && bytes < partBytes {
		bytes += len(a.begin.Window[n].Encoded)
		n++
	}
	a.send(ctx, &messages.History{Items: a.begin.Window[a.from:n]}, bytes)
	a.from = n
}

func (a *syncSenderActor) send(ctx actor.Context, msg any, bytes int) {
	a.credits--
	a.ahead = append(a.ahead, bytes)
	a.sent += int64(bytes)
	ctx.Send(a.link, msg)
}

func (a *syncSenderActor) finish(ctx actor.Context) {
	b := a.begin
	if b.Proposed != "" {
		ctx.Send(a.link, &messages.ProposedMembers{Members: b.Proposed})
	}
	ctx.Send(a.link, &messages.NewLeader{Epoch: b.Epoch, Last: b.Committed, Config: b.Config, Members: b.Members})
	engine.Limited(a.env.Runtime).On(&a.log, zerolog.InfoLevel, "synchronised").Str("mode", a.mode).
		Stringer("from", b.Last).Stringer("to", b.Committed).Int64("bytes", a.sent).
		Int64("ms", (a.env.Runtime.Clock.MonoUs()-a.started)/1000).Msg("learner synchronized: " + a.mode)
	a.report(nil)
	a.end(ctx, "")
}

func (a *syncSenderActor) progress() {
	if now := a.env.Runtime.Clock.MonoUs(); now-a.told >= reportEvery {
		a.told = now
		a.log.Info().Str("mode", a.mode).Int64("bytes", a.sent).Msg("synchronizing the learner")
	}
}

// fail ends the attempt because of this server's own files. If a damaged file has caused the error, the store replaces it with a snapshot,
// which a later attempt sends.
func (a *syncSenderActor) fail(ctx actor.Context, err error) {
	a.report(err)
	reason := err.Error()
	if a.env.Store.Suspect(err) {
		reason = "the leader is repairing a damaged file of its own: " + reason
	}
	a.end(ctx, reason)
}

func (a *syncSenderActor) report(err error) {
	a.env.Runtime.Metrics.Jobs.Report(engine.Job{Name: engine.JobSyncLearner, Learner: a.server}, err)
}

func (a *syncSenderActor) end(ctx actor.Context, reason string) {
	a.mode = ""
	ctx.Send(a.handler, syncEnded{reason: reason}) // the handler stops it: Terminated would overtake this message
}

// storeView is the leader's disk as planSync sees it.
type storeView struct{ *persistence.Store }

// NewestSnapshot implements LogView.
func (v storeView) NewestSnapshot() (messages.Zxid, int64) { return v.Store.NewestSnapshot() }
