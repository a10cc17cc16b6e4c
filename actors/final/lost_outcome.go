package final

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/prep"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// resolveLostOutcomes reconstructs the lost outcomes among the leading deliveries that belong to one connection and have no transaction,
// and returns the number of those deliveries. If that fails for one write, the connection is closed before the first of them. Otherwise
// the client would see a state in which that write is valid, and later find that only the writes after it were executed.
func (cp *completer) resolveLostOutcomes(items []messages.Delivery) (n int) {
	first := &items[0]
	for ; n < len(items) && items[n].Proposal == nil && items[n].Request.Conn == first.Request.Conn; n++ {
		d := &items[n]
		if d.Refusal == nil || d.Refusal.Err != failover.ErrOutcomeLost {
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

// reconstruct returns the outcome of a write that a failed leader has rejected with an unknown error. The tree is just before a later
// write of the same session, at a point where the request was in progress. An error that the request gets at this point is therefore a
// linearizable result. If the request would succeed, or if a custom stage may have changed it, the connection is closed without a reply.
func (cp *completer) reconstruct(r *messages.Request) (outcome *messages.Completion) {
	unknown := &messages.Completion{Ticket: r.Ticket, Err: messages.ErrSessionMoved}
	onLeader := func(s stage.Custom) bool { return s.StagePlace() == stage.BeforePrep }
	if cp.options == nil || !r.Op.IsWrite() || r.Op == messages.OpReconfig || slices.ContainsFunc(cp.options.Stages, onLeader) {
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
