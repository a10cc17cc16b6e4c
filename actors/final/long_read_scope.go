package final

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// maxScopeBytes limits the work of finding a common ancestor. The scope of a longer path is the whole tree.
const maxScopeBytes = 1 << 10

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
func (sc *scheduler) blocked(d *messages.Delivery) bool {
	q := &sc.long
	if q.blocker = nil; !cannotBeHeld(d) {
		return false
	}
	if c := sc.conns.byID[d.Request.Conn]; c != nil {
		sc.catchUp(c)
		if c.flow.long != nil {
			q.blocker = c.flow.long
			return true
		}
	}
	for _, l := range q.active() {
		// Searching a large transaction would itself take too long.
		if p := d.Proposal; p != nil && l.resume != nil && (tree.Operations(p.Body) > sc.stepSize || l.changedBy(p.Body)) {
			q.blocker = l
			return true
		}
	}
	return false
}

// cannotBeHeld reports whether a delivery is a transaction, a rejection that must precede the next transaction, or the end of a local
// session.
func cannotBeHeld(d *messages.Delivery) bool {
	return d.Proposal != nil || stage.RejectionHasPlace(d.Refusal) || (d.Refusal == nil && d.Request.Op == messages.OpCloseSession)
}

// overtakeBlocked serves the reads that need not wait for earlier deliveries, and returns their number. It replaces each of them by the
// zero value, which Deliver ignores.
func (sc *scheduler) overtakeBlocked(items []messages.Delivery) (served int) {
	for i := range items {
		switch d, r := &items[i], &items[i].Request; {
		case isAnswered(d):
		case cannotBeHeld(d), d.Refusal != nil, r.Op != messages.OpPing && (sc.waiting[r.Session] || r.Fresh || r.Op == messages.OpSync):
			sc.waiting[r.Session] = true
		default:
			sc.read(d)
			*d = messages.Delivery{}
			served++
		}
	}
	return served
}

// mayServeHeld reports whether a connection's held requests may overtake a blocked delivery. The window of a client whose write is waiting
// stays closed, because catchUp answers its requests.
func (sc *scheduler) mayServeHeld(c *connState) bool {
	return sc.large == nil && !sc.waiting[c.flow.held[0].Request.Session]
}
