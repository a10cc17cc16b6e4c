package final

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/internal/rejection"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// maxScopeBytes limits the work of finding a common ancestor. The scope of a longer path is the whole tree.
const maxScopeBytes = 1 << 10

// willRead is called before a read uses a node or its descendants.
func (f *Processor) willRead(path []byte) {
	if l := f.long.running; l != nil {
		l.widen(string(path))
	}
}

// widen extends the scope to include a path.
func (l *longRead) widen(path string) {
	switch {
	case l.scope != "":
		for !messages.HasPathPrefix(path, l.scope) {
			l.scope = messages.ParentPath(l.scope)
		}
	case len(path) > maxScopeBytes, !messages.ValidPath(path),
		messages.HasPathPrefix(path, messages.SystemPath), messages.HasPathPrefix(path, messages.KeeperPath):
		l.scope = messages.RootPath // quota statistics and virtual nodes change with writes to other paths
	default:
		l.scope = path
	}
}

func (l *longRead) covers(path string) bool {
	return l.scope != "" && messages.HasPathPrefix(path, l.scope)
}

// changedBy reports whether a transaction can change a node in the scope.
func (l *longRead) changedBy(body messages.TxnBody) bool {
	switch b := body.(type) {
	case nil, *messages.CreateSessionTxn: // a check in a multi has no body
		return false
	case *messages.CloseSessionTxn:
		return slices.ContainsFunc(b.Paths, l.covers)
	case *messages.MultiTxn:
		return slices.ContainsFunc(b.Ops, func(op messages.MultiOp) bool { return l.changedBy(op.Body) })
	}
	path := messages.TxnPath(body)
	return path == "" || l.covers(path)
}

// blocked reports whether a delivery must wait for a long read, and records that read as the blocker. Before a write, it answers the held
// requests of the same client.
func (f *Processor) blocked(d *messages.Delivery) bool {
	q := &f.long
	if q.blocker = nil; !cannotBeHeld(d) {
		return false
	}
	if c := f.conns[d.Request.Conn]; c != nil {
		if f.catchUp(c); c.flow.long != nil {
			q.blocker = c.flow.long
			return true
		}
	}
	for _, l := range q.active() {
		// Searching a large transaction would itself take too long.
		if p := d.Proposal; p != nil && l.resume != nil && (tree.Operations(p.Body) > f.stepSize || l.changedBy(p.Body)) {
			q.blocker = l
			return true
		}
	}
	return false
}

// cannotBeHeld reports whether a delivery is a transaction, a rejection that must precede the next transaction, or the end of a local
// session.
func cannotBeHeld(d *messages.Delivery) bool {
	return d.Proposal != nil || rejection.HasPlace(d.Refusal) || (d.Refusal == nil && d.Request.Op == messages.OpCloseSession)
}

// overtakeBlocked serves the reads that need not wait for earlier deliveries, and returns their number. It replaces each of them by the
// zero value, which Deliver ignores.
func (f *Processor) overtakeBlocked(items []messages.Delivery) (served int) {
	for i := range items {
		switch d, r := &items[i], &items[i].Request; {
		case isAnswered(d):
		case cannotBeHeld(d), d.Refusal != nil, r.Op != messages.OpPing && (f.waiting[r.Session] || r.Fresh || r.Op == messages.OpSync):
			f.waiting[r.Session] = true
		default:
			f.read(d)
			*d = messages.Delivery{}
			served++
		}
	}
	return served
}

// mayServeHeld reports whether a connection's held requests may overtake a blocked delivery. The window of a client whose write is waiting
// stays closed, so that the overdraft limits how long its reads delay all writes.
func (f *Processor) mayServeHeld(c *connState) bool {
	return f.large == nil && !f.waiting[c.flow.held[0].Request.Session]
}
