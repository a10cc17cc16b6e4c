package final

import (
	"cmp"
	"errors"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/clientcode"
	"github.com/troupekeeper/troupe/actors/internal/replyvalues"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// beginSnapshot asks final for an image of the tree as it is between two messages, which is at one exact zxid. endSnapshot
// gives the image back; a nil one stands for whatever image is open.
type (
	beginSnapshot struct{ by *snapshotterActor }
	endSnapshot   struct{ image *tree.Snapshot }
)

// finalActor is the mailbox of the Processor.
type finalActor struct {
	env   *stage.Env
	core  *Processor
	reads *DirectReads   // nil: all reads come here
	image *tree.Snapshot // the open one, or nil
	over  bool           // the tree is wrong: nothing of it is shown any more

	watchers watchReporter
	steps    engine.StepRunner
	reading  bool // a message for the next step of the long reads is on its way

	sorting engine.Timer // for sortMore; nil: no children have to be put in order
	unused  engine.Timer // for dropOrders; nil: there are none to drop
}

// NewStage makes the final stage: the Processor with its mailbox.
func NewStage(env *stage.Env) actor.Actor {
	alive := func(id messages.ConnID) bool { return env.Conns.PID(id) != nil }
	a := &finalActor{env: env, core: New(env.Tree.Own(), env.Auth, env.Metrics, alive)}
	if a.reads, _ = env.Reads.(*DirectReads); a.reads != nil {
		a.core.reader.lists = a.reads.lists
	}
	a.core.reader.lists.setCapacity(env.Options.Conn.OutputBudget / 2)
	a.core.reader.codecs = custom.NewCodecGuard(env)
	a.core.keeper, a.core.options = env.Options.Keeper, env.Options
	a.core.panicked = func(r *messages.Request, reason any) { env.RequestPanicked(stage.NameFinal, r, reason) }
	a.core.completer.onLeader = custom.NeededWrites(env.Options.Stages)
	a.core.completer.outcomeLost = func(r *messages.Request) {
		const text = "closing connections after a change of leader: the error of a rejected write was lost"
		engine.Limited(env.Runtime).On(&env.Log, zerolog.InfoLevel, text).Stringer("session", r.Session).Msg(text)
	}
	a.core.scheduler.exceeded = func(r *messages.Request) {
		engine.Limited(env.Runtime).On(&env.Log, zerolog.WarnLevel, excessReason).Str("client", env.Conns.Remote(r.Conn)).
			Stringer("session", r.Session).Msg("connection closed: " + excessReason)
	}
	a.core.stepSize = cmp.Or(env.Options.StepSize, engine.DefaultStepSize)
	if a.reads != nil {
		a.reads.stepSize.Store(int64(a.core.stepSize))
	}
	a.core.replies.wantsReasons = env.Conns.WantsReasons
	a.core.replies.handshake = func(id messages.ConnID) clientcode.Client {
		client := clientcode.Client{ResultsOnly: env.Options.Conn.RefuseInResults}
		if stats := env.Conns.Stats(id); stats != nil {
			client.Legacy, client.Aiozk = stats.Legacy.Load(), stats.Aiozk.Load()
		}
		return client
	}
	a.core.replies.foundClickHouse = func(id messages.ConnID) {
		if stats := env.Conns.Stats(id); stats != nil {
			stats.ClickHouse.Store(true)
		}
	}
	a.core.replies.hidesClients = func(id messages.ConnID) bool {
		stats := env.Conns.Stats(id)
		return env.Options.Conn.HideAddresses || (stats != nil && stats.Secure)
	}
	a.core.readOnly = env.Role == stage.RoleReadOnly
	a.core.applier.growth = messages.Applied{
		Count: int64(env.Options.SnapCount) / snapshotSteps, Bytes: env.Options.SnapSizeLimit / snapshotSteps,
	}
	if env.ZooKeeper != nil {
		a.core.applier.compare = env.ZooKeeper.Compare
	}
	a.core.overLimit = a.overLimit
	a.core.watches.maxWatches, a.core.watches.evicting = env.Options.Conn.MaxWatches, a.evicting
	a.publishWatches()
	if env.Custom != nil && len(env.Custom.BeforeReply) > 1 {
		a.core.replies.shown, env.ShowsReplies = custom.NewReplies(env.Conns, env.Options.Stages), true
		a.core.replies.values = replyvalues.CollectorOf(a.core.replies.shown.Values)
	}
	return a
}

// snapshotSteps is in how many steps the snapshotter hears of the transactions that lead to the next snapshot.
const snapshotSteps = 128

// Receive implements actor.Actor.
func (a *finalActor) Receive(ctx actor.Context) {
	if a.steps.Paused() || a.hasLarge(ctx.Message()) || a.mayBlock(ctx.Message()) {
		a.receiveInSteps(ctx)
		return
	}
	a.handle(ctx)
}

func (a *finalActor) handle(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *messages.Deliveries:
		a.deliveries(ctx, m)
	case *messages.ConnClosed:
		if a.core.ConnClosed(m) {
			a.flush(ctx) // Drained doesn't come before the last watch is forgotten
			ctx.Send(ctx.Self(), m)
		}
	case *messages.ConnIdentities:
		a.core.ConnIdentities(m)
	case *messages.OutputWritten:
		a.written(ctx, m)
	case *messages.WatchQuery:
		ctx.Respond(a.core.WatchReport(m.List, a.sessionOf))
	case watchAdminQuery:
		ctx.Respond(m.answer(a.core.watches.table))
	case beginSnapshot:
		a.env.Tree.Write(func(t *tree.Tree) { a.image = t.BeginSnapshot() })
		ctx.Send(a.env.Snapshotter, snapshotBegun{by: m.by, image: a.image})
	case endSnapshot:
		a.endImage(m.image)
	case *messages.Revalidate:
		// The tracker must know of every session that has been opened by now, so what final has to say goes first.
		a.flush(ctx)
		ctx.Send(a.env.Sessions, m)
	case stage.MemberRequests:
		ctx.Send(m.To, m.Requests)
	case stage.Quiesce:
		a.flush(ctx)
		ctx.Send(m.To, stage.Quiet{Stage: stage.NameFinal})
	case stage.Relink:
		a.env.Relink(m)
		a.core.applier.compare = nil
	case engine.Drained:
		a.flush(ctx)
	default:
		a.other(ctx)
	}
}

// endImage closes the open image if it is this one, or whichever it is.
func (a *finalActor) endImage(image *tree.Snapshot) {
	if a.image != nil && (image == nil || image == a.image) {
		a.env.Tree.Write(func(*tree.Tree) { a.image.Close() })
		a.image = nil
	}
}

func (a *finalActor) deliveries(ctx actor.Context, m *messages.Deliveries) {
	if a.over {
		return
	}
	began := a.env.Clock.MonoUs()
	a.env.Metrics.Timeline.Apply(m.Items)
	a.deliverAll(ctx, m.Items, began)
	a.env.Metrics.Timeline.Applied(a.env.Clock.MonoUs)
	a.took(began, m.Items)
	a.measure(m.Items)
	a.tell(ctx, m.Items)
	a.env.DoneWith(m)
	if a.core.reader.hasCached() {
		a.keepOrders(ctx)
	}
}

// deliver takes the tree's lock only when the batch changes something. Final's own reads need no lock, as nobody else
// writes. It handles batch[:end]; the rest must be known, because no read may overtake its own session's request there.
func (a *finalActor) deliver(ctx actor.Context, batch []messages.Delivery, end int, now int64) {
	items := batch[:end]
	write := changes(items)
	for len(items) > 0 {
		var n int
		var err error
		if write {
			a.env.Tree.Write(func(*tree.Tree) {
				a.reads.unsettle()
				n, err = a.core.Deliver(items, now)
			})
		} else {
			n, err = a.core.Deliver(items, now)
		}
		if err != nil {
			a.failed(err)
			return
		}
		items = items[n:]
		if a.core.scheduler.long.blocker != nil {
			a.awaitReads(ctx, batch[end-len(items):])
			now = a.core.replies.now
		}
		if a.core.Full() {
			a.flush(ctx)
		}
	}
}

func (a *finalActor) failed(err error) {
	a.reads.close()
	a.over = true
	var differs differsError
	if !errors.As(err, &differs) {
		a.env.Fatal(err)
		return
	}
	a.env.ZooKeeper.Differ(differs.error)
}

// took notes how long it took since began to answer all these. Transactions and what was rejected are writes.
func (a *finalActor) took(began int64, items []messages.Delivery) {
	writes, now := int64(0), a.env.Clock.MonoUs()
	for i := range items {
		switch d := &items[i]; {
		case d.Proposal != nil:
			writes++
		case d.Refusal != nil:
			writes++
			a.noteIfFailed(d, began, now)
		case d.Request.Op == messages.OpRejected:
			a.noteIfFailed(d, began, now)
		}
	}
	n, took := int64(len(items)), now-began
	part := took * writes / max(n, 1)
	a.env.Metrics.WriteFinalTime.Share(part, writes)
	a.env.Metrics.ReadFinalTime.Share(took-part, n-writes)
}

// tell tells custom stages what was committed, and the request processor how many requests have come here, if it limits those on
// their way. Requests that wait here for a client that doesn't read aren't on their way: they must not keep others out.
func (a *finalActor) tell(ctx actor.Context, items []messages.Delivery) {
	if a.env.Custom != nil {
		custom.TellCommitted(ctx, a.env.Custom.AfterCommit, items)
	}
	if a.env.Options.Throttle.MaxRequests == 0 {
		return
	}
	n := 0
	for i := range items {
		if items[i].Request.Session != 0 {
			n++
		}
	}
	if n > 0 {
		ctx.Send(a.env.Request, stage.Delivered{Requests: n})
	}
}

func (a *finalActor) flush(ctx actor.Context) {
	a.publishWatches()
	out := a.core.Flush()
	a.send(ctx, out)
	if a.core.applier.large == nil {
		a.reads.settle()
	}
	a.core.Sent(out)
	a.scheduleRead(ctx)
}

// send routes only those messages through the custom stages at BeforeReply that cannot bypass them.
func (a *finalActor) send(ctx actor.Context, out messages.Outbox) {
	if a.core.replies.shown == nil {
		a.env.Dispatch(ctx, nil, out)
		return
	}
	for i := range out {
		if conn := a.core.replies.shown.Bypass(out[i]); conn != nil {
			ctx.Send(conn, out[i].Msg)
		} else {
			a.env.Dispatch(ctx, nil, out[i:i+1])
		}
	}
}

// measure notes how old transactions are when they are in the tree.
func (a *finalActor) measure(items []messages.Delivery) {
	if changes(items) {
		a.env.Metrics.PropagationLatency.ObserveAges(a.env.Clock.WallMs(), len(items), func(i int) int64 { return madeAt(&items[i]) })
	}
}

// madeAt is when a delivery's transaction was made; 0: it has none.
func madeAt(d *messages.Delivery) int64 {
	if d.Proposal == nil {
		return 0
	}
	return d.Proposal.Header.Made()
}

func changes(items []messages.Delivery) bool {
	for i := range items {
		if items[i].Proposal != nil {
			return true
		}
	}
	return false
}

func (a *finalActor) sessionOf(id messages.ConnID) messages.SessionID { return a.env.Conns.Session(id) }

// evicting reports a connection that is being closed for its watches. Its client reconnects and may be closed again without end, while it
// keeps its locks, and nothing else shows that.
func (a *finalActor) evicting(conn messages.ConnID, setting string) {
	const text = "closing a connection because restored watches exceed a limit"
	paths, bytes := a.core.watches.table.ConnMemory(conn)
	h := stage.MemoryHolder{Address: a.env.Conns.Remote(conn), Session: a.env.Conns.Session(conn), Count: int64(paths), Bytes: bytes}
	engine.Limited(a.env.Runtime).On(&a.env.Log, zerolog.WarnLevel, text).
		Str("client", h.Address).Stringer("session", h.Session).Int("paths", paths).Str("setting", setting).Msg(text)
	if m := a.core.clientMemory(); m != nil {
		m.Evicted.Store(&stage.WatchEviction{Client: h, Setting: setting, At: a.core.replies.now})
	}
}
