package final

import (
	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/prep"
	"github.com/troupekeeper/troupe/messages"
)

// resolveLostOutcomes reconstructs the lost outcomes among the leading deliveries that belong to one connection and have no transaction,
// and returns the number of those deliveries. If that fails for one write, the connection is closed before the first of them. Otherwise
// the client would see a state in which that write is valid, and later find that only the writes after it were executed.
func (cp *completer) resolveLostOutcomes(items []messages.Delivery) int {
	first, n := &items[0], leadingRun(items)
	for i := range n {
		d := &items[i]
		if !isLost(d) {
			continue
		}
		d.Refusal = cp.reconstruct(&d.Request)
		if d.Refusal.Err != messages.ErrSessionMoved {
			continue
		}
		first.Refusal = &messages.Completion{Ticket: first.Request.Ticket, Err: messages.ErrSessionMoved}
		if cp.outcomeLost != nil {
			cp.outcomeLost(&d.Request)
		}
	}
	return n
}

// leadingRun returns the number of leading deliveries that belong to one connection and have no transaction.
func leadingRun(items []messages.Delivery) (n int) {
	for n < len(items) && items[n].Proposal == nil && items[n].Request.Conn == items[0].Request.Conn {
		n++
	}
	return n
}

func isLost(d *messages.Delivery) bool {
	return d.Refusal != nil && d.Refusal.Err == failover.ErrOutcomeLost
}

// canReconstruct reports whether a request has reached the old leader's prep as this member knows it. A stage at BeforePrep may have
// changed or rejected the requests that it selects.
func (cp *completer) canReconstruct(r *messages.Request) bool {
	return cp.options != nil && r.Op.IsWrite() && r.Op != messages.OpReconfig && !cp.onLeader(r)
}

// reconstruct returns the outcome of a write that a failed leader has rejected with an unknown error. The tree is just before a later
// write of the same session, a state that was current while the request was in progress. An error that the request gets in this state is
// therefore a linearizable result. Without an error, the connection is closed without a reply.
//
// An earlier state in which the write fails proves nothing. This member may have lagged, and the leader may have rejected the write for a
// reason that is not in the tree, such as a full disk. That state could then have been outdated before the client sent the write.
func (cp *completer) reconstruct(r *messages.Request) (outcome *messages.Completion) {
	unknown := &messages.Completion{Ticket: r.Ticket, Err: messages.ErrSessionMoved}
	if !cp.canReconstruct(r) {
		return unknown
	}
	defer cp.rejectOnPanic(r, &outcome)
	o := cp.options.Prep
	o.MemoryLimit = nil // the memory limit is the leader's
	p := prep.New(o, cp.auth, cp.tree.LastZxid(), nil)
	p.Validate(cp.tree, []messages.Request{*r}, 0)
	for _, sent := range p.Flush() {
		if m, ok := sent.Msg.(*messages.Completions); ok {
			return &m.Items[0]
		}
	}
	return unknown
}
