package prep

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func (p *Processor) setData(r *messages.Request, q *jute.SetDataRequest) (messages.TxnBody, messages.ErrCode) {
	node, code := p.writable(r, q.Path, messages.PermWrite)
	if code != messages.ErrOK {
		return nil, code
	}
	if p.isMembersNode(r, q.Path) {
		return nil, messages.ErrBadArguments
	}
	growth := int64(len(q.Data) - node.data)
	quota, code := p.checkQuota(q.Path, 0, growth)
	if code != messages.ErrOK {
		return nil, code
	}
	version, code := nextVersion(node.version, q.Version)
	if code != messages.ErrOK {
		return nil, code
	}
	if growth != 0 {
		old := node
		node.data = len(q.Data)
		if code := p.chargeMemory(r, q.Path, &old, &node); code != messages.ErrOK {
			return nil, code
		}
	}
	node.version, node.mzxid, node.mtime = version, p.zxid, p.time
	p.pending.set(q.Path, &node, p.zxid)
	p.chargeQuota(quota, q.Path, 0, growth)
	return &messages.SetDataTxn{Path: q.Path, Data: q.Data, Version: version}, messages.ErrOK
}

func (p *Processor) setACL(r *messages.Request, q *jute.SetACLRequest) (messages.TxnBody, messages.ErrCode) {
	if code := p.checkSession(r); code != messages.ErrOK {
		return nil, code
	}
	if !messages.ValidPath(q.Path) {
		return nil, messages.ErrBadArguments
	}
	acl, code := p.fixACL(r, q.Path, q.ACL)
	if code != messages.ErrOK {
		return nil, code
	}
	node, code := p.writable(r, q.Path, messages.PermAdmin)
	if code != messages.ErrOK {
		return nil, code
	}
	version, code := nextVersion(node.aversion, q.Version)
	if code != messages.ErrOK {
		return nil, code
	}
	parent, _ := p.pending.get(messages.ParentPath(q.Path))
	acl = p.client(r).SetACL(q.Path, acl, parent.acl)
	txn := &messages.SetACLTxn{Path: q.Path, ACL: acl, Version: version}
	if code := p.checkLength(r, "bytes in the transaction", messages.TxnSize(txn)); code != messages.ErrOK {
		return nil, code
	}
	old := node
	node.aversion, node.acl = version, acl
	if code := p.chargeMemory(r, q.Path, &old, &node); code != messages.ErrOK {
		return nil, code
	}
	p.pending.set(q.Path, &node, p.zxid)
	return txn, messages.ErrOK
}

// check validates an operation of a multi that changes nothing.
func (p *Processor) check(r *messages.Request, q *jute.PathVersion) messages.ErrCode {
	node, code := p.writable(r, q.Path, messages.PermRead)
	if code == messages.ErrOK {
		_, code = nextVersion(node.version, q.Version)
	}
	return code
}

// writable finds a node for an operation that needs the permission perm on it.
func (p *Processor) writable(r *messages.Request, path string, perm messages.Perm) (node record, code messages.ErrCode) {
	if code := p.checkSession(r); code != messages.ErrOK {
		return node, code
	}
	if !messages.ValidPath(path) {
		return node, messages.ErrBadArguments
	}
	if code := p.checkReserved(r, path); code != messages.ErrOK {
		return node, code
	}
	node, ok := p.pending.get(path)
	if !ok {
		return node, messages.ErrNoNode
	}
	if !p.mayChange(r, path, perm, p.allowed(r, path, node.acl, perm)) {
		return node, messages.ErrNoAuth
	}
	return node, messages.ErrOK
}
