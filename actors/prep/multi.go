package prep

import (
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// multi validates operations in their order; each one sees the effect of those before it. When one fails, nothing is kept,
// and the results are 0 before the failed one, its code, and "runtime inconsistency" behind it.
func (p *Processor) multi(r *messages.Request, ops []jute.MultiOp) (messages.TxnBody, []messages.ErrCode, messages.ErrCode) {
	if !stage.NameCreates(ops) {
		return nil, nil, messages.ErrMarshalling
	}
	mark := p.pending.begin()
	txn := &messages.MultiTxn{Ops: make([]messages.MultiOp, 0, len(ops))}
	size := messages.TxnSize(txn)
	for i := range ops {
		body, code := p.multiOp(r, &ops[i])
		if code == messages.ErrOK {
			size += messages.TxnSize(body)
			code = p.checkLength(r, "bytes in the transaction", size)
		}
		if code != messages.ErrOK {
			p.pending.end(mark, false)
			return nil, multiResults(len(ops), i, code), code
		}
		txn.Ops = append(txn.Ops, messages.MultiOp{Op: ops[i].Op, Body: body})
	}
	p.pending.end(mark, true)
	return txn, nil, messages.ErrOK
}

func multiResults(n, failed int, code messages.ErrCode) []messages.ErrCode {
	results := make([]messages.ErrCode, n)
	results[failed] = code
	for i := failed + 1; i < n; i++ {
		results[i] = messages.ErrRuntimeInconsistency
	}
	return results
}

func (p *Processor) multiOp(r *messages.Request, op *jute.MultiOp) (messages.TxnBody, messages.ErrCode) {
	switch q := op.Record.(type) {
	case jute.CreateRequest:
		return p.create(r, op.Op, &q)
	case jute.SetDataRequest:
		return p.setData(r, &q)
	case jute.PathVersion:
		if op.Op == messages.OpCheck {
			return nil, p.check(r, &q)
		}
		return p.delete(r, &q)
	}
	return nil, messages.ErrMarshalling
}
