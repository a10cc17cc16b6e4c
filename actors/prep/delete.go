package prep

import (
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func (p *Processor) delete(r *messages.Request, q *jute.PathVersion) (messages.TxnBody, messages.ErrCode) {
	if code := p.checkSession(r); code != messages.ErrOK {
		return nil, code
	}
	parentPath, ok := rawParent(q.Path)
	if !ok || messages.IsBuiltIn(q.Path) {
		return nil, messages.ErrBadArguments
	}
	if code := p.checkReserved(r, q.Path); code != messages.ErrOK {
		return nil, code
	}
	parent, ok := p.pending.get(parentPath)
	if !ok {
		return nil, messages.ErrNoNode
	}
	if !p.allowedChild(r, q.Path, parentPath, parent.acl, messages.PermDelete) {
		return nil, messages.ErrNoAuth
	}
	node, ok := p.pending.get(q.Path)
	if !ok {
		return nil, messages.ErrNoNode
	}
	if _, code := nextVersion(node.version, q.Version); code != messages.ErrOK {
		return nil, code
	}
	if node.children > 0 {
		return nil, messages.ErrNotEmpty
	}
	p.enterDelete(q.Path, &node, parentPath, &parent)
	return &messages.DeleteTxn{Path: q.Path}, messages.ErrOK
}

// deleteContainer deletes a container or TTL node for the sweeper. The sweeper has seen only the tree, without the writes in flight, so
// every condition is checked again. A client that sends this operation needs DELETE on the parent, as for any delete; ZooKeeper doesn't
// check that. It never deletes an ephemeral.
func (p *Processor) deleteContainer(r *messages.Request, path string) (messages.TxnBody, messages.ErrCode) {
	parentPath, ok := rawParent(path)
	if !ok || messages.IsBuiltIn(path) {
		return nil, messages.ErrBadArguments
	}
	parent, parentExists := p.pending.get(parentPath)
	node, exists := p.pending.get(path)
	switch {
	case !parentExists:
		return nil, messages.ErrNoNode
	case !p.allowedChild(r, path, parentPath, parent.acl, messages.PermDelete):
		return nil, messages.ErrNoAuth
	case !exists:
		return nil, messages.ErrNoNode
	case node.children > 0:
		return nil, messages.ErrNotEmpty
	case node.owner.IsEphemeral(), fromServer(r) && (!p.sweepable(&node) || policy.LeadsToSubtree(p.subtrees(), path)):
		return nil, messages.ErrBadVersion
	}
	p.enterDelete(path, &node, parentPath, &parent)
	return &messages.DeleteTxn{Path: path}, messages.ErrOK
}

// sweepable applies the rule of tree.SweepCandidates to a node without children, at the time of the transaction.
func (p *Processor) sweepable(node *record) bool {
	age := p.time - node.mtime
	if node.owner.IsContainer() {
		return node.creates > 0 || (p.neverUsedMs > 0 && age > p.neverUsedMs)
	}
	ttl := node.owner.TTL()
	return ttl > 0 && age > ttl
}

// enterDelete marks a node as deleted in the overlay, and updates the record of its parent.
func (p *Processor) enterDelete(path string, node *record, parentPath string, parent *record) {
	parent.children--
	parent.pzxid = p.zxid
	p.pending.set(parentPath, parent, p.zxid)
	p.pending.bury(path, node)
	p.creditMemory(path, node)
	p.pending.set(path, &record{}, p.zxid)
	p.pending.countEphemeral(node.owner, path, -1)
	quota, _ := p.checkQuota(path, -1, -int64(node.data)) // a delete always passes
	p.chargeQuota(quota, path, -1, -int64(node.data))
}
