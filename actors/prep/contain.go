package prep

import (
	"github.com/troupekeeper/troupe/messages"
)

// A request that makes validation panic is rejected, and prep continues. If prep failed instead, the request's server would resubmit it
// to the next leader, which would fail too.
//
// The panic may have left the overlay in any state, and an undo log would slow down every write. Prep therefore discards the overlay, and
// postpones further requests until the tree has applied all earlier proposals. From then on, an empty overlay is correct. The rest of the
// processor's state is small, and is restored from a checkpoint.

// panicRejection explains the error to clients that ask for reasons. Its stage is not a valid id of a custom stage.
var panicRejection = messages.Rejection{
	Stage: "prep (internal error)", Reason: "the server failed to validate the request; the leader's log has the details",
}

// abandoned is the panic that unwinds a validation which cannot be finished because prep is stopping. It rejects no request.
type abandoned struct{}

// checkpoint is the state outside the overlay that validating a request can change before the request has an outcome.
type checkpoint struct {
	last               messages.Zxid
	epoch              uint32
	proposals, endings int
	ensemble           *ensembleState // nil unless the request is a reconfiguration
}

// validateContained validates a request, and rejects it if that panics.
func (p *Processor) validateContained(r *messages.Request) {
	before := checkpoint{last: p.last, epoch: p.epoch, proposals: len(p.proposals), endings: len(p.endings)}
	if r.Op == messages.OpReconfig && p.ensemble != nil {
		before.ensemble = new(*p.ensemble)
	}
	defer func() {
		if p.panicked == nil {
			return
		}
		if reason := recover(); reason != nil {
			if reason == (abandoned{}) {
				panic(reason)
			}
			p.restore(before)
			p.panicked(r, reason)
			p.complete(messages.Completion{
				Origin: r.Origin, Ticket: r.Ticket, After: p.last, Err: messages.ErrSystemError, Rejection: &panicRejection,
			})
		}
	}()
	p.validate(r)
}

// restore returns to a checkpoint and discards the overlay.
func (p *Processor) restore(c checkpoint) {
	for i := range p.proposals[c.proposals:] { // a put proposes its first transaction early
		p.inFlight.add(-len(p.proposals[c.proposals+i].Encoded))
	}
	p.last, p.epoch, p.proposals, p.endings, p.ends = c.last, c.epoch, p.proposals[:c.proposals], p.endings[:c.endings], false
	p.memory.withdraw(c.last)
	p.memory.request = growth{}
	if c.ensemble != nil {
		*p.ensemble = *c.ensemble
	}
	old := p.pending
	p.pending, p.discarded = newPending(), p.last
	p.pending.tree, p.pending.pace = old.tree, old.pace
	if old.newChildren != nil {
		p.pending.newChildren = newChildren{}
	}
	if old.speculation != nil {
		p.pending.speculate()
	}
}

// overlayIncomplete reports whether the overlay lacks changes that the tree may not have applied yet.
func (p *Processor) overlayIncomplete() bool { return p.applied < p.discarded }
