package guarantees

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/cluster/guarantees/internal/model"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// G1: each transaction has the effect that the model computes from its request, and each reply is the model's result in the state that its
// zxid names. That includes errors, so a rejected write has one place in its session's order.

// replay runs the log through the model, and checks each reply when the model has reached its zxid.
type replay struct {
	*checker
	tree     *model.Tree
	watchers map[*Connection]*watcher
	watching []*watcher // that have watches and can still receive something
	upcoming []skippedWrite
	skipped  []skippedWrite // that the current state must explain, unless a later one does
}

// skippedWrite is a write with neither a reply nor a transaction, although a later write of its connection was committed. It must have
// failed, in a state from the one that the connection had reached until just before the later write.
type skippedWrite struct {
	*request
	from  messages.Zxid
	later *request
}

func (c *checker) checkWithModel() {
	p := &replay{checker: c, tree: model.New(c.settings), watchers: map[*Connection]*watcher{}, upcoming: c.skippedWrites()}
	replies := slices.DeleteFunc(slices.Clone(c.requests), func(r *request) bool { return !r.placed() || r.zxid > c.lastZxid() })
	slices.SortStableFunc(replies, func(a, b *request) int { return cmp.Compare(a.zxid, b.zxid) })
	for _, t := range c.log {
		for ; len(replies) > 0 && replies[0].zxid < t.header.Zxid; replies = replies[1:] {
			p.checkReply(replies[0])
		}
		if !c.refusing.before(t.known) { // otherwise a skipped write may have been refused
			p.checkSkipped(t.header.Zxid)
		}
		if !p.apply(t) {
			return // the model has no valid state from here on
		}
	}
	for _, r := range replies {
		p.checkReply(r)
	}
	for _, conn := range c.connections {
		p.checkRemainingEvents(p.watcher(conn))
	}
}

func (p *replay) client(r *request) model.Client {
	local := p.options.LocalSessions && !p.options.LocalUpgrading && !p.tree.Global(r.conn.session)
	return model.Client{Session: r.conn.session, Identities: r.identities, NoEphemerals: local, Keeper: r.keeper}
}

// apply checks a transaction and executes it. It returns false if that is impossible.
func (p *replay) apply(t *transaction) bool {
	z := t.header.Zxid
	switch {
	case t.body == nil:
		p.tree.Replace(t.restored)
		p.restored(t)
		return true
	case t.request != nil:
		p.checkEffect(t)
	case t.header.Op == messages.OpDeleteContainer && t.header.Session == 0:
		err := p.tree.CheckSweep(messages.TxnPath(t.body), t.header.Time)
		p.expectBeyond(err == nil, true, "G1", "the service deleted a node by itself at %v, but %v", z, err)
	}
	triggers, err := p.tree.Apply(t.header, t.body)
	if err != nil {
		p.fail("G1", "the transaction %v is invalid: %v", z, err)
		return false
	}
	p.fire(z, triggers)
	if t.header.Op == messages.OpCloseSession {
		p.closed(t, p.tree.Ephemerals(t.header.Session))
	}
	return true
}

// checkEffect compares a transaction and its reply with the model's execution of the request.
func (p *replay) checkEffect(t *transaction) {
	r := t.request
	want, changes, known := p.tree.Write(p.client(r), r.op, r.body, t.header)
	if !known {
		return
	}
	recursive := r.op == messages.OpRemoveRecursive ||
		slices.ContainsFunc(r.multiOps(), func(op jute.MultiOp) bool { return op.Op == messages.OpRemoveRecursive })
	switch got := model.Changes(t.body); {
	case want.Failure() != messages.ErrOK:
		p.expectBeyond(false, r.overtakenByLogin(), "G1", "%v took effect, but the model returns %v", r, want)
	case !model.SameChanges(got, changes, recursive):
		p.expectBeyond(false, r.overtakenByLogin(), "G1", "%v had the effect %s, want %s", r, model.Describe(got), model.Describe(changes))
	case r.outcome == succeeded:
		p.compare(r, want)
	}
}

// overtakenByLogin reports whether the client authenticated before it had the reply. ZooKeeper then uses the new identity too.
func (r *request) overtakenByLogin() bool {
	next := len(r.identities)
	return next < len(r.conn.logins) && !r.answered.before(r.conn.logins[next])
}

// checkReply checks a reply in the current state.
func (p *replay) checkReply(r *request) {
	w, want, known := p.watcher(r.conn), model.Result{}, false
	switch {
	case !r.op.IsWrite():
		w.Request = r.index
		want, known = p.tree.Read(p.client(r), &w.Watches, r.op, r.body)
	case r.outcome == rejected:
		want, _, known = p.tree.Write(p.client(r), r.op, r.body, messages.TxnHeader{Zxid: r.zxid + 1})
	}
	if known {
		p.compare(r, want)
	}
	p.checkEventsBefore(w, r, want.Missed)
}

func (p *replay) compare(r *request, want model.Result) {
	got, err := r.result()
	if err != nil {
		p.fail("G7", "the reply to %v is malformed: %v", r, err)
		return
	}
	if r.keeper && !r.conn.givesReasons {
		want = want.ForClickHouse()
	}
	p.expectBeyond(want.Accepts(got), r.overtakenByLogin(), "G1", "%v returned %v, want %v", r, got, want)
	p.Recomputed[Outcome{r.op, r.code}]++
}

// skippedWrites returns the skipped writes, by their first state.
func (c *checker) skippedWrites() (all []skippedWrite) {
	for _, conn := range c.connections {
		var reached messages.Zxid
		var open []skippedWrite
		for _, r := range conn.requests {
			reached = max(reached, r.zxid, r.committed)
			switch {
			case r.committed != 0:
				for _, s := range open {
					all = append(all, skippedWrite{s.request, s.from, r})
				}
				open = nil
			case r.outcome == unknown && r.isWrite() && !r.needsKeeper():
				open = append(open, skippedWrite{request: r, from: reached})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b skippedWrite) int { return cmp.Compare(a.from, b.from) })
	return all
}

// checkSkipped tries the skipped writes in the state before the transaction next.
func (p *replay) checkSkipped(next messages.Zxid) {
	for ; len(p.upcoming) > 0 && p.upcoming[0].from < next; p.upcoming = p.upcoming[1:] {
		p.skipped = append(p.skipped, p.upcoming[0])
	}
	p.skipped = slices.DeleteFunc(p.skipped, func(s skippedWrite) bool {
		result, _, known := p.tree.Write(p.client(s.request), s.op, s.body, messages.TxnHeader{Zxid: next})
		fails := !known || result.Failure() != messages.ErrOK
		if !fails && next < s.later.committed {
			return false
		}
		// ZooKeeper can skip writes of a connection whose session has been resumed on another.
		p.expectBeyond(fails, p.options.ZooKeeper, "G2", "%v is valid and was not executed, but the later request %v was", s.request, s.later)
		return true
	})
}
