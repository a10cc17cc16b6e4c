package prep

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A put sets a whole node: data, ACL, counters and timestamps. It is expressed with the existing transaction types, so that members of
// any release can apply it. A create or setData takes its timestamp from the transaction header, and SetDataTxn and SetACLTxn carry the
// versions. A create carries the create count of the parent, which is the number of children ever created under it. To set a node's own
// create count, a put therefore creates and deletes a temporary child within a multi.
//
// A node that was modified after its creation has two timestamps and needs two transactions. They are proposed together, and the second
// one answers the request. If the leader fails between them, the node's mtime equals its ctime until the put is repeated.
//
// Counters never decrease. A put raises them above the counters of the node that it replaces, and of all nodes previously deleted at
// the same path. Otherwise a client's stale version could match again, and a sequence number could be issued twice.

// `put` validates a put request. If the request needs two transactions, the method proposes the first and returns the second.
func (p *Processor) put(r *messages.Request, q *jute.PutRequest) (messages.TxnBody, messages.ErrCode) {
	if q.Mode == jute.PutCreates && q.Path == messages.RootPath && q.Creates == 0 {
		return nil, messages.ErrNodeExists // clients use this probe to detect the server release
	}
	if code := p.checkPut(r, q); code != messages.ErrOK {
		return nil, code
	}
	node, exists := p.pending.get(q.Path)
	switch {
	case !exists && q.Mode != jute.PutNew:
		return nil, messages.ErrNoNode
	case exists && (q.Mode == jute.PutNew || node.owner.IsEphemeral()):
		return nil, messages.ErrNodeExists
	case exists && q.Mode == jute.PutReplace && node.children > 0:
		return nil, messages.ErrNotEmpty
	}
	if !exists || !slices.Equal(node.acl, q.ACL) {
		parent, _ := p.pending.get(messages.ParentPath(q.Path))
		q.ACL = p.client(r).PutACL(q.Path, q.ACL, parent.acl)
	}
	seen := p.pending.buried(q.Path)
	switch q.Mode {
	case jute.PutChange:
		return p.putChange(r, q, &node, seen)
	case jute.PutCreates:
		return p.putCreates(q, &node, seen)
	}
	return p.putNew(r, q, &node, seen.Max(node.counters()))
}

// raise increases each counter in a put request to at least the corresponding value in floor.
func raise(q *jute.PutRequest, floor tree.Counters) {
	c := floor.Max(tree.Counters{Version: q.Version, Aversion: q.Aversion, Creates: q.Creates})
	q.Version = c.Version
	q.Aversion = c.Aversion
	q.Creates = c.Creates
}

// countsChild returns a parent's create count after a child has been added by a put. The `parent` record already includes the child.
// The request can ask to leave the count unchanged (Counted), but that lowers the parent's cversion. This is safe only if the same
// session created the parent with a put, and no node was previously deleted at the parent's path.
func (p *Processor) countsChild(r *messages.Request, q *jute.PutRequest, path string, parent *record) int64 {
	first, ok := p.firstPuts[r.Session]
	if !ok {
		if p.firstPuts == nil {
			p.firstPuts = map[messages.SessionID]messages.Zxid{}
		}
		first = p.zxid
		p.firstPuts[r.Session] = first
	}
	seen := p.pending.buried(path)
	if q.Counted && parent.czxid >= first && seen.Creates == 0 {
		return max(parent.creates, int64(parent.children))
	}
	return max(parent.creates, p.countAfter(parent.creates), seen.Above(parent.children).Creates)
}

// checkPut runs the checks that do not depend on the tree.
func (p *Processor) checkPut(r *messages.Request, q *jute.PutRequest) messages.ErrCode {
	if code := p.checkSession(r); code != messages.ErrOK {
		return code
	}
	reserved := messages.HasPathPrefix(q.Path, messages.UsersPath) || messages.HasPathPrefix(q.Path, messages.LimitsPath) ||
		messages.HasPathPrefix(q.Path, messages.CodecsPath)
	if reserved || (!fromServer(r) && !p.client(r).IsAdmin()) {
		return messages.ErrNoAuth
	}
	creates := q.Mode == jute.PutNew || q.Mode == jute.PutReplace
	switch {
	case !messages.ValidPath(q.Path), q.Path == messages.ConfigPath, creates && messages.IsBuiltIn(q.Path),
		q.Mode < jute.PutNew, q.Mode > jute.PutCreates, q.Ctime < 0, q.Mtime < 0, q.Creates < 0, q.Owner.IsEphemeral(),
		q.Owner.TTL() > 0 && !p.opts.ExtendedTypes, q.Creates > maxPutCreates:
		return messages.ErrBadArguments
	}
	return p.checkCreates(r, q.Path, q.Creates)
}

// putNew creates the node, replacing an existing childless node if there is one. `seen` holds the highest counters of any node at that
// path.
func (p *Processor) putNew(r *messages.Request, q *jute.PutRequest, old *record, seen tree.Counters) (messages.TxnBody, messages.ErrCode) {
	parentPath := messages.ParentPath(q.Path)
	parent, ok := p.pending.get(parentPath)
	switch {
	case !ok:
		return nil, messages.ErrNoNode
	case parent.owner.IsEphemeral():
		return nil, messages.ErrNoChildrenForEphemerals
	}
	growth := usage{count: 1, bytes: int64(len(q.Data))}
	var ops []messages.TxnBody
	if old.exists {
		growth = usage{bytes: int64(len(q.Data) - old.data)}
		ops = append(ops, &messages.DeleteTxn{Path: q.Path})
		parent.children--
	}
	quota, code := p.checkQuota(q.Path, growth.count, growth.bytes)
	if code != messages.ErrOK {
		return nil, code
	}
	parent.children++
	parent.creates = p.countsChild(r, q, parentPath, &parent)
	if old.exists || seen != (tree.Counters{}) {
		raise(q, seen.Above(0))
	}
	create := &messages.CreateTxn{Path: q.Path, Data: q.Data, ACL: q.ACL, Owner: q.Owner}
	create.ParentCreates = parent.creates
	ops = p.appendCreates(append(ops, create), q, 0)
	if q.Aversion != 0 {
		ops = append(ops, &messages.SetACLTxn{Path: q.Path, ACL: q.ACL, Version: q.Aversion})
	}
	if q.Version != 0 { // set the version in the first transaction, so that clients never see version 0
		ops = append(ops, &messages.SetDataTxn{Path: q.Path, Data: q.Data, Version: q.Version})
	}
	first := putBody(ops)
	if code := p.checkLength(r, "bytes in the transaction", messages.TxnSize(first)); code != messages.ErrOK {
		return nil, code
	}
	node := newRecord(create, p.zxid, q.Ctime)
	node.version = q.Version
	node.aversion = q.Aversion
	node.creates = q.Creates
	parent.pzxid = p.zxid
	if code := p.chargeMemory(r, q.Path, old, &node); code != messages.ErrOK {
		return nil, code
	}
	p.pending.set(parentPath, &parent, p.zxid)
	p.pending.set(q.Path, &node, p.zxid)
	p.chargeQuota(quota, q.Path, growth.count, growth.bytes)
	p.time = q.Ctime
	mtime := p.putTime(q.Owner, q.Mtime)
	if mtime == q.Ctime {
		return first, messages.ErrOK
	}
	p.propose(&messages.Request{Session: r.Session, Op: r.Op}, first) // this transaction answers no request
	p.zxid, p.time = p.next(), mtime
	node.mzxid, node.mtime = p.zxid, p.time
	p.pending.set(q.Path, &node, p.zxid)
	return &messages.SetDataTxn{Path: q.Path, Data: q.Data, Version: q.Version}, messages.ErrOK
}

// putCreates raises a node's create count. `buried` holds the highest counters of the nodes previously deleted at its path.
func (p *Processor) putCreates(q *jute.PutRequest, node *record, buried tree.Counters) (messages.TxnBody, messages.ErrCode) {
	raise(q, buried.Above(node.children))
	if q.Creates <= node.creates {
		return nil, messages.ErrNodeExists
	}
	q.ACL = node.acl
	body := putBody(p.appendCreates(nil, q, node.creates))
	node.creates = q.Creates
	node.pzxid = p.zxid
	p.pending.set(q.Path, node, p.zxid)
	return body, messages.ErrOK
}

// putChange modifies an existing node in place. `buried` holds the highest counters of the nodes previously deleted at its path.
func (p *Processor) putChange(
	r *messages.Request, q *jute.PutRequest, node *record, buried tree.Counters,
) (messages.TxnBody, messages.ErrCode) {
	floor := buried.Max(tree.Counters{Version: node.version, Aversion: node.aversion}).Above(node.children)
	floor.Aversion = cmp.Or(floor.Aversion, 1) // the put always sets the ACL
	raise(q, floor)
	growth := int64(len(q.Data) - node.data)
	quota, code := p.checkQuota(q.Path, 0, growth)
	if code != messages.ErrOK {
		return nil, code
	}
	body := putBody(append(p.appendCreates(nil, q, node.creates),
		&messages.SetACLTxn{Path: q.Path, ACL: q.ACL, Version: q.Aversion},
		&messages.SetDataTxn{Path: q.Path, Data: q.Data, Version: q.Version}))
	if code := p.checkLength(r, "bytes in the transaction", messages.TxnSize(body)); code != messages.ErrOK {
		return nil, code
	}
	changed := record{exists: true, acl: q.ACL, owner: node.owner, data: len(q.Data)}
	if code := p.chargeMemory(r, q.Path, node, &changed); code != messages.ErrOK {
		return nil, code
	}
	p.time = p.putTime(node.owner, q.Mtime)
	node.acl, node.version, node.aversion, node.data = q.ACL, q.Version, q.Aversion, len(q.Data)
	node.mzxid, node.mtime = p.zxid, p.time
	if q.Creates > node.creates {
		node.creates = q.Creates
		node.pzxid = p.zxid
	}
	p.pending.set(q.Path, node, p.zxid)
	p.chargeQuota(quota, q.Path, 0, growth)
	return body, messages.ErrOK
}

// putTime returns the mtime for the node that a put writes. A TTL node that has already expired would be deleted immediately, so it
// gets the current time and lives for another full TTL.
func (p *Processor) putTime(owner messages.Owner, mtime int64) int64 {
	if ttl := owner.TTL(); ttl > 0 && p.now-mtime >= ttl {
		return p.now
	}
	return mtime
}

// appendCreates appends operations that raise the node's create count from its current value (`now`) to q.Creates, by creating and
// deleting a temporary child.
func (p *Processor) appendCreates(ops []messages.TxnBody, q *jute.PutRequest, now int64) []messages.TxnBody {
	if q.Creates <= now {
		return ops
	}
	child := messages.JoinPath(q.Path, fmt.Sprintf("%010d", q.Creates-1))
	for _, taken := p.pending.get(child); taken; _, taken = p.pending.get(child) {
		child += "-"
	}
	create := &messages.CreateTxn{Path: child, ACL: q.ACL, ParentCreates: q.Creates}
	return append(ops, create, &messages.DeleteTxn{Path: child})
}

// putBody returns the single operation, or a multi if there are several.
func putBody(ops []messages.TxnBody) messages.TxnBody {
	if len(ops) == 1 {
		return ops[0]
	}
	multi := &messages.MultiTxn{}
	for _, body := range ops {
		op := messages.MultiOp{Body: body}
		switch body.(type) {
		case *messages.CreateTxn:
			op.Op = messages.OpCreate
		case *messages.DeleteTxn:
			op.Op = messages.OpDelete
		case *messages.SetDataTxn:
			op.Op = messages.OpSetData
		case *messages.SetACLTxn:
			op.Op = messages.OpSetACL
		}
		multi.Ops = append(multi.Ops, op)
	}
	return multi
}
