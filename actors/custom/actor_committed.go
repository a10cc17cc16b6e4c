package custom

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// tapPlace is the place AfterCommit: a tap on the committed transactions. Final sends them and never waits. Transactions
// that the stage is too slow for aren't kept in memory but read from the log later, as are those that were committed while
// the stage or its pipeline was away. What this server got as part of a snapshot is in no log: the stage is told of a gap.
type tapPlace struct {
	a      *wrapperActor
	shown  messages.Zxid // zxid up to which the wrapper has everything
	live   bool          // the transactions that final sends follow shown
	asked  bool          // the log is being read
	reads  int           // number of the last reading; results of earlier ones are dropped
	runner *runner       // reads the log
	waits  int           // how many times in a row the log has ended too early
	gapDue bool          // a gap follows the transactions that still wait for the stage

	filter     matcher
	skipping   bool          // the transaction at shown is outside the filter, and the wrapper has no tapSkip for it yet
	unreported messages.Zxid // the position to report to a Skipper, or 0
}

type (
	// tapped carries what final has applied.
	tapped struct{ items []*messages.Proposal }
	// tapHistory is a part of the log.
	tapHistory struct {
		read  int
		items []*messages.Proposal
		err   error
		upTo  messages.Zxid // where the tree was when the reading began
	}
)

// These limit the transactions that wait in memory for a slow stage, and the size of one read of the log.
const (
	tapAhead      = 4 * maxBatch
	tapAheadBytes = 16 << 20
	tapReadBytes  = tapAheadBytes / 2
)

// When the log is behind the tree, the wrapper waits for tapWait and reads again, at most maxTapWaits times in a row.
const (
	tapWait     = 10 * time.Millisecond
	maxTapWaits = 3000
)

func newTapPlace(a *wrapperActor) *tapPlace {
	p := &tapPlace{a: a, shown: messages.Zxid(a.stats.applied.Load()), filter: newMatcher(a.stage.filter())}
	if p.shown == 0 {
		p.shown = a.env.Tree.LastZxid()
	}
	return p
}

func (p *tapPlace) begin(ctx actor.Context) error {
	if r, ok := p.a.runner.user().(Resumer); ok {
		p.shown = 0
		self, root, read := ctx.Self(), p.a.env.System.Root, p.reads+1
		p.reads, p.asked, p.live = read, true, false
		p.a.runner.do(callOther, func() ([]Item, error) {
			root.Send(self, tapResume{read: read, after: r.ResumeAfter()})
			return nil, nil
		})
		return nil
	}
	p.live = false
	p.catchUp(ctx)
	return nil
}

// tapResume carries the zxid after which the stage wants to continue.
type tapResume struct {
	read  int
	after messages.Zxid
}

func (p *tapPlace) take(ctx actor.Context, msg any) bool {
	switch m := msg.(type) {
	case tapped:
		p.tapped(ctx, m.items)
	case tapResume:
		if m.read == p.reads {
			if last := p.a.env.Tree.LastZxid(); m.after > last { // A position that is kept outside the server may be from an earlier test.
				p.a.trace.Delivered(p.a.stage.ID, last+1, m.after)
			}
			p.shown, p.asked = m.after, false
			p.catchUp(ctx)
		}
	case *tapHistory:
		if m.read == p.reads {
			p.history(ctx, m)
		}
	default:
		return false
	}
	return true
}

func (p *tapPlace) tapped(ctx actor.Context, items []*messages.Proposal) {
	switch p.a.core.state {
	case stateOff:
		p.shown = items[len(items)-1].Header.Zxid
		return
	case stateUp:
	default:
		p.live = false
		return
	}
	for i := range items {
		if zxid := items[i].Header.Zxid; p.live && zxid > p.shown {
			if !zxid.Follows(p.shown) || p.a.core.waiting() >= tapAhead || p.a.core.waitingBytes >= tapAheadBytes {
				p.live = false
				break
			}
			p.show(items[i])
		}
	}
	p.markSkipped()
	p.catchUp(ctx)
}

func (p *tapPlace) show(txn *messages.Proposal) {
	p.shown = txn.Header.Zxid
	if p.skipping = !p.filter.item(nil, txn); !p.skipping {
		p.unreported = 0
		p.a.core.take(entry{item: Item{txn: txn}})
	}
}

// tapSkip follows the items before it through the wrapper. When it comes out, the stage has finished all transactions up to this zxid.
type tapSkip struct{ to messages.Zxid }

// markSkipped advances the stage's position over the transactions at the end of a batch that are outside its filter.
func (p *tapPlace) markSkipped() {
	if p.skipping {
		p.skipping = false
		p.a.core.take(entry{msg: tapSkip{p.shown}})
	}
}

// catchUp reads the next transactions from the log, if there are any and the stage has room for them.
func (p *tapPlace) catchUp(ctx actor.Context) {
	if p.live || p.asked || p.a.core.state != stateUp || p.a.core.waiting() >= maxBatch || p.a.core.waitingBytes >= tapReadBytes {
		return
	}
	if p.gapDue = p.gapDue && p.a.core.waiting() > 0; p.gapDue {
		return
	}
	upTo := p.a.env.Tree.LastZxid()
	if p.shown >= upTo {
		p.live = true // what final sends next follows
		return
	}
	p.asked = true
	p.reads++
	if p.runner == nil {
		d, release := p.a.env.Dispatchers.Pinned("stage." + p.a.stage.ID + ".log")
		p.runner = &runner{dispatcher: d, release: release, tell: func(any) {}}
	}
	self, root, store, after, read := ctx.Self(), p.a.env.System.Root, p.a.env.Store, p.shown, p.reads
	p.runner.do(callOther, func() ([]Item, error) {
		h, size := &tapHistory{read: read, upTo: upTo}, 0
		h.err = readHistory(store, after, upTo, func(txn *messages.Proposal) bool {
			h.items = append(h.items, txn)
			size += len(txn.Encoded)
			return len(h.items) < maxBatch && size < tapReadBytes
		})
		root.Send(self, h)
		return nil, nil
	})
}

func (p *tapPlace) history(ctx actor.Context, m *tapHistory) {
	p.asked = false
	if p.a.core.state != stateUp {
		return
	}
	for _, txn := range m.items {
		p.show(txn)
	}
	p.markSkipped()
	switch {
	case len(m.items) > 0:
		p.waits = 0
	case m.err == nil:
	case errors.Is(m.err, ErrLogBehind) && !p.a.env.NoLog && p.waits < maxTapWaits:
		p.waits++
		p.asked = true // until the timer fires
		self, root, read := ctx.Self(), p.a.env.System.Root, p.reads
		p.a.env.Clock.After(tapWait, func() { root.Send(self, &tapHistory{read: read}) })
		return
	case p.a.core.waiting() > 0: // the call to Gap would overtake them, so the log is read again when the stage has received them
		p.gapDue = true
	default:
		p.waits = 0
		p.gap(m.upTo, m.err)
	}
	p.catchUp(ctx)
}

// gap continues behind transactions that can't be read.
func (p *tapPlace) gap(to messages.Zxid, err error) {
	after := p.shown
	p.a.env.Log.Warn().Err(err).Stringer("after", after).Stringer("to", to).
		Msg("skipping transactions that this server cannot read from its log; the stage will not receive them")
	p.shown, p.unreported = to, 0
	p.a.core.take(entry{msg: tapGap{after, to}})
	if g, ok := p.a.runner.user().(Gapper); ok {
		p.a.runner.do(callOther, func() ([]Item, error) {
			g.Gap(after, to)
			p.a.trace.Delivered(p.a.stage.ID, after+1, to)
			return nil, nil
		})
	}
}

type tapGap struct{ after, to messages.Zxid }

// send remembers which transactions the stage has finished: the next pipeline continues there.
func (p *tapPlace) send(ctx actor.Context, out []entry) {
	for i := range out {
		switch m := out[i].msg.(type) {
		case tapGap:
			p.a.stats.applied.Store(uint64(m.to))
		case tapSkip:
			p.a.stats.applied.Store(uint64(m.to))
			if m.to == p.shown && p.a.core.state == stateUp {
				p.unreported = m.to
			}
		default:
			if zxid := out[i].item.Zxid(); p.a.core.state == stateUp {
				p.a.trace.Delivered(p.a.stage.ID, zxid, zxid)
			}
			if i+1 == len(out) { // only the last position matters
				p.a.stats.applied.Store(uint64(out[i].item.Zxid()))
			}
		}
	}
	if p.a.core.state == stateUp {
		p.catchUp(ctx)
	}
}

func (p *tapPlace) fail() {
	p.live, p.asked, p.unreported = false, false, 0
	p.reads++
	if p.a.core.state == stateOff && p.runner != nil {
		p.runner.end(false)
		p.runner = nil
	}
}

// check reports skipped transactions to a Skipper. Reporting every batch would cost the call into the stage that the filter saves.
func (p *tapPlace) check() {
	to := p.unreported
	if p.unreported = 0; to == 0 || p.a.core.state != stateUp {
		return
	}
	if s, ok := p.a.runner.user().(Skipper); ok {
		p.a.runner.do(callOther, func() ([]Item, error) {
			s.Skip(to)
			return nil, nil
		})
	}
}

// TellCommitted is low-level server plumbing. It sends the transactions that final has applied to the stages AfterCommit.
func TellCommitted(ctx actor.Context, stages []*actor.PID, items []messages.Delivery) {
	if len(stages) == 0 {
		return
	}
	var list []*messages.Proposal
	for i := range items {
		if p := items[i].Proposal; p != nil {
			if list == nil {
				list = make([]*messages.Proposal, 0, len(items)-i)
			}
			list = append(list, p)
		}
	}
	if len(list) == 0 {
		return
	}
	for _, pid := range stages {
		ctx.Send(pid, tapped{items: list})
	}
}
