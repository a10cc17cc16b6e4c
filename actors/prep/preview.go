package prep

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// After a change of leader, the final stage needs to know in which of the coming states a write is rejected (final/lost_outcome_place.go).
// A processor of its own enters the committed transactions into the overlay, and tries the write between them. Such a processor validates
// nothing else, and the tree does not change while it is in use.

// bytesPerTrialStep is the size of a request that counts as one operation in the cost of a trial.
const bytesPerTrialStep = 256

// Assume enters the next committed transaction into the overlay. It returns false if later trials would be unreliable, because an enforced
// quota has changed.
//
// Server plumbing: stages do not use it.
func (p *Processor) Assume(t *tree.Tree, txn *messages.Proposal) bool {
	p.pending.tree, p.zxid, p.time = t, txn.Header.Zxid, txn.Header.Time
	p.assume(txn.Header.Session, txn.Body)
	p.memory.propose(p.zxid)
	p.last, p.epoch = p.zxid, p.zxid.Epoch()
	return !p.quotasOutdated()
}

func (p *Processor) assume(session messages.SessionID, body messages.TxnBody) {
	switch t := body.(type) {
	case *messages.CreateTxn:
		parentPath := messages.ParentPath(t.Path)
		p.memory.request = p.memory.request.plus(p.nodeGrowth(t.Path, &record{}, new(newRecord(t, p.zxid, p.time))))
		p.enterCreate(t, parentPath, new(p.pending.must(parentPath)))
	case *messages.DeleteTxn:
		p.enterDelete(t.Path, new(p.pending.must(t.Path)))
	case *messages.SetDataTxn:
		node := p.pending.must(t.Path)
		node.version, node.data, node.mzxid, node.mtime = t.Version, len(t.Data), p.zxid, p.time
		p.assumeChange(t.Path, &node)
	case *messages.SetACLTxn:
		node := p.pending.must(t.Path)
		node.aversion, node.acl = t.Version, t.ACL
		p.assumeChange(t.Path, &node)
	case *messages.CreateSessionTxn:
		p.pending.setSession(session, sessionState{zxid: p.zxid})
	case *messages.CloseSessionTxn:
		p.pending.setSession(session, sessionState{zxid: p.zxid, closing: true})
		p.enterDeletes(t.Paths)
	case *messages.MultiTxn:
		for _, op := range t.Ops {
			p.assume(session, op.Body)
		}
	}
}

func (p *Processor) assumeChange(path string, node *record) {
	old := p.pending.must(path)
	p.memory.request = p.memory.request.plus(p.nodeGrowth(path, &old, node))
	p.pending.set(path, *node, p.zxid)
	p.chargeQuota(path, 0, int64(node.data-old.data))
}

// Try validates a write after the assumed transactions, and undoes its changes. It returns the transaction without its encoding, or nil and
// the error code. The cost is the approximate number of operations. The write must not be a put or a reconfiguration, and must not open or
// close a session, because those also change state outside the overlay.
//
// Server plumbing: stages do not use it.
func (p *Processor) Try(t *tree.Tree, r *messages.Request) (txn *messages.Proposal, code messages.ErrCode, cost int) {
	p.pending.tree, p.pending.pace.done = t, 0
	p.zxid, p.granted, p.removed = p.next(), 0, 0
	quotaChanges := p.quotaChanges
	p.pending.speculate()
	var body messages.TxnBody
	if code = p.admit(r); code == messages.ErrOK {
		body, _, code = p.decide(r)
	}
	if code == messages.ErrOK {
		txn = &messages.Proposal{Header: p.header(r, body), Body: body}
	}
	p.pending.withdraw()
	p.quotaChanges, p.memory.request, p.beyondQuota = quotaChanges, growth{}, nil
	return txn, code, 1 + p.pending.pace.done/lightShare + len(r.Body)/bytesPerTrialStep
}
