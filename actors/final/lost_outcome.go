package final

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/prep"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// reconstruct returns the outcome of a write that a failed leader has rejected with an unknown error. The tree is just before a later
// write of the same session, at a point where the request was in progress. An error that the request gets at this point is therefore a
// linearizable result. If the request would succeed, or if a custom stage may have changed it, the connection is closed without a reply.
func (f *Processor) reconstruct(r *messages.Request) (outcome *messages.Completion) {
	unknown := &messages.Completion{Ticket: r.Ticket, Err: messages.ErrSessionMoved}
	onLeader := func(s stage.Custom) bool { return s.StagePlace() == stage.BeforePrep }
	if f.options == nil || !r.Op.IsWrite() || r.Op == messages.OpReconfig || slices.ContainsFunc(f.options.Stages, onLeader) {
		return unknown
	}
	defer f.rejectOnPanic(r, &outcome)
	o := f.options.Prep
	o.MemoryLimit = nil // the memory limit is the leader's
	p := prep.New(o, f.auth, f.tree.LastZxid(), nil)
	p.Validate(f.tree, []messages.Request{*r}, 0)
	for _, sent := range p.Flush() {
		if m, ok := sent.Msg.(*messages.Completions); ok {
			return &m.Items[0]
		}
	}
	return unknown
}

func (f *Processor) reportLostOutcome(d *messages.Delivery) {
	if d.Refusal.Err == messages.ErrSessionMoved && f.outcomeLost != nil {
		f.outcomeLost(&d.Request)
	}
}
