package custom

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// proposalPlace implements the BeforeProposal hook point, where prep sends transactions and waits for the results.
type proposalPlace struct {
	gate
	round int // the speculation round that prep is waiting for

	accepted []messages.Proposal  // see stage.Validation
	txns     []*messages.Proposal // transactions of the round that have arrived so far
	parts    []*pendingWrites     // one for each message in which they have arrived
	earlier  []stage.TxnFilter    // filters of the stages before this one
}

// needs returns the stage's current filter. A failed stage with the policy PassOn may miss a write that would have widened its paths, so
// they no longer apply.
func (p *proposalPlace) needs() stage.TxnFilter {
	declared := p.filter
	var narrowed *matcher
	if r := p.a.runner; r != nil && (p.a.core.state != stateFailed || p.a.stage.Policy == Refuse) {
		narrowed = r.narrowed.Load()
	}
	return func(r *messages.Request, txn *messages.Proposal) bool {
		return (narrowed == nil || narrowed.txn(txn)) && declared.item(r, txn)
	}
}

// begin gives a new instance the uncommitted transactions, because it may receive items of the current round.
func (p *proposalPlace) begin(actor.Context) error {
	p.a.runner.accepted.Store(new(p.accepted))
	return nil
}

func (p *proposalPlace) take(_ actor.Context, msg any) bool {
	m, ok := msg.(*stage.Validation)
	if !ok {
		return false
	}
	if m.Round != p.round {
		p.txns = make([]*messages.Proposal, 0, len(m.Items))
		p.parts = nil
	}
	for i := range m.Items {
		p.txns = append(p.txns, m.Items[i].Txn)
	}
	pending := &pendingWrites{accepted: m.Accepted, round: slices.Clip(p.txns)}
	p.parts = append(p.parts, pending)
	p.round, p.accepted, p.earlier = m.Round, m.Accepted, m.Filters
	if r := p.a.runner; r != nil {
		r.accepted.Store(&m.Accepted)
	}
	needs := p.needs()
	for i := range m.Items {
		item := &m.Items[i]
		if item.Code != messages.ErrOK || !needs(item.Request, item.Txn) {
			p.a.core.take(entry{msg: otherTxn{*item}})
			continue
		}
		shown := p.present(Item{request: item.Request, txn: item.Txn, conns: p.a.env.Conns, endsBatch: item.EndsBatch, pending: pending})
		shown.serial = uint64(item.Request.Received) // a request that is validated again is a new entry, but keeps this time
		p.a.core.take(entry{item: shown, index: item.Index})
	}
	return true
}

// otherTxn is a placeholder for a transaction that this stage does not receive: it is outside the filter, or already rejected.
type otherTxn struct{ item stage.ValidationItem }

func (p *proposalPlace) send(ctx actor.Context, out []entry) {
	batch := &stage.Validation{Round: p.round, Accepted: p.accepted, Items: make([]stage.ValidationItem, len(out))}
	batch.Filters = append(slices.Clip(p.earlier), p.needs())
	for i := range out {
		if w, ok := out[i].msg.(otherTxn); ok {
			batch.Items[i] = w.item
			continue
		}
		item := &out[i].item
		batch.Items[i] = stage.ValidationItem{Index: out[i].index, Request: item.sent(), Txn: item.txn, Code: item.verdict}
		if item.verdict != messages.ErrOK {
			batch.Items[i].Rejection = p.a.rejection(item)
			// The stage may have judged this item by what it has learned from the view of another.
			batch.Items[i].Tentative = slices.ContainsFunc(p.parts, func(w *pendingWrites) bool { return w.viewed.Load() })
		}
		batch.Items[i].EndsBatch = item.endsBatch
	}
	ctx.Send(p.a.env.Custom.BeforeProposal[p.index+1], batch)
}
