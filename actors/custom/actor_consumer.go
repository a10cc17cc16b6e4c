package custom

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

const (
	// storeTimeout is how long a position write may take before it is sent again. Prep does not report that it rejected such a write.
	storeTimeout = 5 * time.Second
	// idleStoreDelay is how long the position may trail transactions that the consumer has no interest in.
	idleStoreDelay = 10 * time.Second
)

// consumerPlace drives a Consumer. On every member it follows the position node and retains the log from there. On the leader it also
// repeats these steps: fill the queue, from the final stage or from the log; process a batch; store the position; wait until that write is
// committed. The last step means that at most one batch is processed twice, and that a deposed leader stops after one batch.
type consumerPlace struct {
	a       *wrapperActor
	root    string
	node    positionNode
	first   messages.Zxid // the position to create the node with
	history history
	run     *consumerRun // nil unless this server runs the consumer

	// These fields outlive a run, because a panic ends the run.
	failing []messages.Zxid // the commits of the batch whose last attempt has failed
	skipped Gap             // commits that an admin has skipped, until the consumer has accepted the gap; To is 0 if there are none

	loggedUs int64 // when an error was last logged, in monotonic microseconds
}

// consumerRun is the state of a consumer from one position on. A new instance of the stage, or a position that an operator has set,
// replaces it.
type consumerRun struct {
	ctx    context.Context
	cancel context.CancelFunc
	self   *actor.PID
	queue  commitQueue
	batch  []Commit // the batch that is being processed or retried
	cursor logCursor

	snapshot *consumerSnapshot // nil unless a snapshot is due, or the consumer has not accepted its end

	storing string       // the text that is being written to the node; empty if none
	busy    bool         // a call, a read of the log or a backoff is in progress
	timer   engine.Timer // for the call's limit, the backoff or storeTimeout
	idle    engine.Timer // for idleStoreDelay
	backoff time.Duration
}

// consumerEvent continues a run on the wrapper's goroutine. It is dropped if the run has ended.
type consumerEvent struct {
	run *consumerRun
	f   func()
}

// newConsumerPlace is called before the snapshotter is spawned, so the first purge already respects the position.
func newConsumerPlace(a *wrapperActor) *consumerPlace {
	p := &consumerPlace{a: a, root: a.stage.Settings.Text(pathKey)}
	a.env.Tree.ReadSystem(func(t *tree.Tree) { p.history.last, p.first = t.LastZxid(), firstPosition(t) })
	p.readNode()
	p.setFailing(nil)
	p.check()
	return p
}

func (p *consumerPlace) begin(ctx actor.Context) error {
	p.acceptSkips(ctx.Self())
	p.readNode()
	p.start(ctx.Self())
	return nil
}

// start starts a run at the stored position. Its first step is to write the position again. That confirms the leadership, and starts a
// log segment if the log has been empty since a snapshot was installed.
func (p *consumerPlace) start(self *actor.PID) {
	p.fail()
	r := &consumerRun{self: self, queue: commitQueue{root: p.root, end: p.position()}}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	p.run = r
	if p.node.err != nil {
		r.busy = true // until the node changes
		p.report(p.node.err)
		return
	}
	if p.node.snapshot || (!p.node.exists && p.a.stage.consumer.Snapshot) {
		r.snapshot = &consumerSnapshot{}
	}
	p.store(r.queue.end)
	var origin messages.Zxid
	p.a.env.Tree.ReadSystem(func(t *tree.Tree) { r.queue.timelines, origin = timelinesOf(t), originOf(t) })
	switch {
	case r.snapshot != nil:
	case r.queue.end < origin: // the position is that of the backup's ensemble, so it has no meaning in this log
		r.queue.addGap(origin, GapRewound)
	case r.queue.end < p.skipped.To:
		r.queue.end = p.skipped.After
		r.queue.addGap(p.skipped.To, GapSkipped)
	}
}

func (p *consumerPlace) fail() {
	if p.a.core.state == stateOff {
		p.forgetFailure()
	}
	if r := p.run; r != nil {
		if p.a.core.state == stateFailed && r.batch != nil {
			p.setFailing(r.batch)
		}
		p.run = nil
		r.cancel()
		stopTimer(&r.timer)
		stopTimer(&r.idle)
	}
	p.recovered()
}

// forgetFailure is called when the failing batch is no longer the next one of this server.
func (p *consumerPlace) forgetFailure() {
	if p.skipped = (Gap{}); p.failing != nil {
		p.setFailing(nil)
	}
}

func (p *consumerPlace) send(actor.Context, []entry) {}

func (p *consumerPlace) take(_ actor.Context, msg any) bool {
	switch m := msg.(type) {
	case tapped:
		p.applied(m.items)
	case consumerEvent:
		if m.run == p.run {
			m.f()
		}
	case skipRequest:
		m.done(p.skipBatch(m.to))
	default:
		return false
	}
	p.advance()
	p.check()
	return true
}

// applied takes the transactions that the final stage has applied.
func (p *consumerPlace) applied(items []*messages.Proposal) {
	written := false
	for _, txn := range items {
		// New commits are not queued during a snapshot, because they could keep the queue from ever becoming empty. They come from the log.
		if r := p.run; r != nil && r.snapshot == nil && r.queue.end >= p.history.last && r.queue.end < txn.Header.Zxid && !r.queue.full() {
			r.queue.add(txn)
		}
		changes, positions := consumerChanges(txn, p.root)
		p.history.add(txn, len(changes) > 0)
		written = written || positions
	}
	if written {
		p.nodeWritten()
		for _, txn := range items {
			p.restartSnapshotIfRequested(txn)
		}
	}
	if !p.node.exists && !p.a.stage.RunsOn(p.a.env.Role) {
		p.first = p.history.last // the leader does not have this stage
	}
	p.history.advance(p.position())
}

// nodeWritten checks whether the position node has changed, and whether the change is this server's write or an operator's.
func (p *consumerPlace) nodeWritten() {
	before := p.node
	p.readNode()
	r := p.run
	switch {
	case p.node.mzxid == before.mzxid:
	case r == nil:
		if p.node.text != before.text {
			p.forgetFailure()
		}
	case r.storing != "" && p.node.exists && p.node.text == r.storing:
		r.storing = ""
		stopTimer(&r.timer)
		p.recovered()
	default:
		if before.exists && p.node.err == nil {
			p.a.env.Log.Warn().Stringer("from", before.position).Stringer("to", p.position()).
				Msg("the consumer's position node was changed or deleted; continuing from the new position")
		}
		if p.node.text != before.text {
			p.forgetFailure()
		}
		p.start(r.self)
	}
}

func (p *consumerPlace) readNode() {
	existed := p.node.exists
	p.a.env.Tree.ReadSystem(func(t *tree.Tree) {
		if p.node = readPosition(t, p.a.stage); existed && !p.node.exists {
			p.first = p.history.last
			if parent, ok := t.LookupString(consumersPath); ok {
				p.first = parent.Pzxid() // the deletion
			}
		}
	})
}

func (p *consumerPlace) position() messages.Zxid {
	if r := p.run; r != nil && r.snapshot != nil && r.snapshot.scan != nil {
		return r.snapshot.from // the log must be retained from there
	}
	if !p.node.exists {
		return p.first
	}
	return p.node.position
}

// advance starts the next step unless one is in progress.
func (p *consumerPlace) advance() {
	r := p.run
	switch {
	case r == nil || r.busy || r.storing != "":
	case len(r.queue.commits) > 0:
		p.process()
	case r.snapshot != nil && !r.snapshot.scanned:
		p.readSnapshot()
	case r.snapshot != nil && r.queue.end >= r.snapshot.to:
		r.queue.push(Commit{Zxid: r.queue.end, TimeMs: p.a.env.Clock.WallMs(), SnapshotEnd: true}, 0)
		p.process()
	case r.queue.end < p.history.last:
		p.readLog()
	case r.queue.end.Epoch() > p.position().Epoch(): // pastPositionWrites works only within an epoch
		p.storeIdle()
	}
	if r != nil && r.queue.skipped && r.idle == nil {
		r.idle = p.after(idleStoreDelay, func() {
			if r.idle = nil; !r.busy && r.storing == "" && len(r.queue.commits) == 0 {
				p.storeIdle()
			}
		})
	}
}

func (p *consumerPlace) storeIdle() {
	p.run.queue.skipped = false
	p.store(p.run.queue.end)
}

// store writes the position, and repeats the write until nodeWritten sees it. The write bypasses the stages at BeforePrep.
func (p *consumerPlace) store(position messages.Zxid) {
	r, env, id := p.run, p.a.env, p.a.stage.ID
	text := positionText(position, r.snapshot != nil)
	r.storing = text
	var requests []messages.Request
	env.Tree.ReadSystem(func(t *tree.Tree) { requests = setUpPosition(t, p.a.stage, text, env.Options.Prep.RootACL) })
	if p.node.exists {
		set := jute.SetDataRequest{Path: positionPath(id), Data: []byte(r.storing), Version: p.node.version}
		requests = append(requests, messages.Request{Op: messages.OpSetData, Body: set.Append(nil)})
	}
	if len(requests) > 0 {
		env.System.Root.Send(env.Custom.BeforePrep[len(env.Custom.BeforePrep)-1], &messages.Requests{Items: requests})
	}
	r.timer = p.after(storeTimeout, func() {
		if r.storing == text && !r.busy {
			p.report(fmt.Errorf("failed to store the position in %s within %v: check the quorum, the free disk space, and whether a stage "+
				"rejects the write", positionPath(id), storeTimeout))
			stopTimer(&r.timer)
			p.store(position)
		}
	})
}

// notifier returns a function that any goroutine can call to continue the current run.
func (p *consumerPlace) notifier() func(f func()) {
	run, root := p.run, p.a.env.System.Root
	return func(f func()) { root.Send(run.self, consumerEvent{run: run, f: f}) }
}

// after calls f on the wrapper's goroutine after the time d, unless the run has ended.
func (p *consumerPlace) after(d time.Duration, f func()) engine.Timer {
	notify := p.notifier()
	return p.a.env.Clock.After(d, func() { notify(f) })
}

func stopTimer(t *engine.Timer) {
	if *t != nil {
		(*t).Stop()
		*t = nil
	}
}
