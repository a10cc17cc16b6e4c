package commit

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// After a change of leader, a waiting write is in one of three states. The new leader's history shows which:
//
//   - It is one of the transactions, and is answered from it. The log has no request ids, so it is identified by its session and xid.
//   - It is not, but a later write of its session is. The old leader handled a session's writes in order, so it rejected this one. The
//     write must not run again. Its error is usually known from a provisional rejection (provisional.go).
//   - Neither. It has had no effect and never will, so it is resubmitted.
//
// A connection is abandoned if the state of one of its writes is unknown. It is closed without further replies.

// maxFailovers is the number of failed leaders after which a request is no longer resubmitted, in case it makes them fail.
const maxFailovers = 3

// catchUp passes the transactions that this server has missed, and returns the connections that it has abandoned.
func (c *Processor) catchUp(m *failover.CatchUp, alive func(messages.ConnID) bool) []failover.AbandonedConn {
	c.begin(len(m.Items))
	if c.newlyAbandoned = nil; c.abandoned == nil { // otherwise the last leader failed before the resubmission
		c.abandoned = map[messages.ConnID]bool{}
	}
	c.sameLeader = m.SameLeader
	for _, conn := range m.Detached {
		c.abandoned[conn] = true
	}
	c.eachWaiting(func(item *queuedRequest) {
		if !m.Transferred {
			item.failovers++
		}
		switch r := &item.request; {
		case r.Conn == 0:
		case !alive(r.Conn) && (!m.Transferred || r.Op != messages.OpCloseSession):
			c.abandon(r, "the connection has ended")
		case item.failovers >= maxFailovers:
			c.abandon(r, "a request has outlasted several leaders")
		}
	})
	c.withdrawAnswers(m.Transferred)
	c.forgetOutcomes(func(after messages.Zxid) bool { return after > c.last && !hasZxid(m.Items, after) })
	c.failAbandoned()
	c.confirmProvisional(m.Items)
	items := slices.Clone(m.Items) // other stages share the original
	for i := range items {
		// In a transfer no leader has received the waiting requests. A transaction with the same xid comes from another connection.
		if items[i].Ticket = 0; !m.Transferred {
			items[i].Ticket = c.match(&items[i].Header)
		}
		c.Committed(items[i : i+1])
	}
	// The remaining rejections wait behind a request that is resubmitted, so they are decided again after it.
	c.forgetOutcomes(func(after messages.Zxid) bool { return after != 0 })
	if m.SameLeader {
		c.eachWaiting(func(item *queuedRequest) {
			if r := &item.request; r.Op.IsWrite() {
				c.abandon(r, "the link to the leader broke while a write was in flight")
			}
		})
		c.failAbandoned()
	}
	return c.newlyAbandoned
}

func hasZxid(items []messages.Proposal, zxid messages.Zxid) bool {
	_, found := sort.Find(len(items), func(i int) int { return cmp.Compare(zxid, items[i].Header.Zxid) })
	return found
}

// eachWaiting visits the requests that have a request id, in a reproducible order.
func (c *Processor) eachWaiting(visit func(*queuedRequest)) {
	for _, session := range slices.Sorted(maps.Keys(c.sessions)) {
		items := c.sessions[session].Items()
		for i := range items {
			if items[i].request.Ticket != 0 {
				visit(&items[i])
			}
		}
	}
}

// forgetOutcomes discards the outcomes that the old leader derived from the selected states. A state that is not part of the new history
// never existed.
func (c *Processor) forgetOutcomes(selected func(after messages.Zxid) bool) {
	c.eachWaiting(func(item *queuedRequest) {
		if item.outcome != nil && selected(item.outcome.After) {
			item.outcome = nil
		}
	})
	c.early = slices.DeleteFunc(c.early, func(e *messages.Completion) bool { return selected(e.After) })
	if selected(c.last) {
		c.due = nil
	}
}

func (c *Processor) abandon(r *messages.Request, reason string) {
	if r.Conn != 0 && !c.abandoned[r.Conn] {
		c.abandoned[r.Conn] = true
		c.newlyAbandoned = append(c.newlyAbandoned, failover.AbandonedConn{Conn: r.Conn, Session: r.Session, Reason: reason})
	}
}

// failAbandoned completes the requests of abandoned connections with the error that makes the final stage close a connection silently.
func (c *Processor) failAbandoned() {
	if len(c.abandoned) == 0 {
		return
	}
	c.eachWaiting(func(item *queuedRequest) {
		if c.abandoned[item.request.Conn] {
			item.outcome = &messages.Completion{Ticket: item.request.Ticket, Err: messages.ErrSessionMoved}
		}
	})
	for _, session := range slices.Sorted(maps.Keys(c.sessions)) {
		c.settle(c.sessions[session])
	}
}

// match returns the id of the waiting request that has become a transaction, or 0 if there is none.
func (c *Processor) match(h *messages.TxnHeader) messages.RequestID {
	q := c.sessions[h.Session]
	if q == nil {
		return 0
	}
	items, found, candidates := q.Items(), 0, 0
	for i := range items {
		if items[i].outcome == nil && produces(&items[i].request, h) {
			found, candidates = i, candidates+1
		}
	}
	if candidates == 0 && h.Op == messages.OpCloseSession { // the session has expired
		return 0
	}
	if candidates != 1 {
		// The client reuses xids, or the transaction comes from another connection.
		for i := range items {
			if items[i].request.Op != messages.OpReattach || candidates > 1 {
				c.abandon(&items[i].request, "the requests cannot be matched with the new leader's transactions")
			}
		}
		c.failAbandoned()
		return 0
	}
	for i := range items[:found] {
		if r := &items[i].request; r.Ticket != 0 && items[i].outcome == nil && r.Op != messages.OpSync && !r.Op.IsRead() {
			items[i].outcome = &messages.Completion{Ticket: r.Ticket, After: c.last, Err: failover.ErrOutcomeLost}
		}
	}
	return items[found].request.Ticket
}

// produces reports whether a transaction of the same session can be the result of a request. The operations of other writes may differ,
// because Keeper's operations and custom stages change them.
func produces(r *messages.Request, h *messages.TxnHeader) bool {
	ofSession := func(op messages.OpCode) bool { return op == messages.OpCreateSession || op == messages.OpCloseSession }
	if r.Ticket == 0 || r.Xid != h.Xid {
		return false
	}
	if ofSession(r.Op) || ofSession(h.Op) {
		return r.Op == h.Op
	}
	return r.Op.IsWrite()
}

// resubmitAfterCatchUp returns the requests for the new leader. A connection that has ended since the catch-up is treated as in normal
// operation: its requests are executed, because later ones may still be on their way.
func (c *Processor) resubmitAfterCatchUp() []messages.Request {
	c.begin(0)
	c.failAbandoned()
	c.abandoned = nil
	items := c.Resubmit(func(messages.ConnID) bool { return true })
	for i, r := range items {
		// The same leader may still commit the upgrade of a local session. A sync waits for that, and otherwise the session stays local.
		if c.sameLeader && r.Op == messages.OpCreateSession && r.Conn == 0 {
			items[i] = messages.Request{Session: r.Session, Ticket: r.Ticket, Op: messages.OpSync, Local: true, Body: jute.AppendString(nil, "/")}
		}
	}
	return items
}
