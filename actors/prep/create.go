package prep

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// create validates all four kinds of create. The operation decides what kind of node is made, the flag decides which checks
// are made and whether the name gets a number.
func (p *Processor) create(r *messages.Request, op messages.OpCode, q *jute.CreateRequest) (messages.TxnBody, messages.ErrCode) {
	if code := p.checkFlags(op, q); code != messages.ErrOK {
		return nil, code
	}
	if code := p.checkOwner(r, op, q.Flags); code != messages.ErrOK {
		return nil, code
	}
	parentPath, ok := rawParent(q.Path)
	if !ok {
		return nil, messages.ErrBadArguments
	}
	reserved := q.Path
	if stage.IsSequentialFlag(q.Flags) { // the name gets a suffix, so only the parent can be reserved
		reserved = parentPath
	}
	if code := p.checkReserved(r, reserved); code != messages.ErrOK {
		return nil, code
	}
	acl, code := p.fixACL(r, reserved, q.ACL)
	if code != messages.ErrOK {
		return nil, code
	}
	parent, ok := p.pending.get(parentPath)
	if !ok {
		return nil, messages.ErrNoNode
	}
	if code := p.checkCreator(r, q, parentPath, &parent); code != messages.ErrOK {
		return nil, code
	}
	path := q.Path
	if stage.IsSequentialFlag(q.Flags) {
		if path, code = p.sequentialPath(r, path, parentPath, &parent); code != messages.ErrOK {
			return nil, code
		}
	}
	if !p.mayChange(r, path, messages.PermCreate, true) { // only now is the name of a sequential node known
		return nil, messages.ErrNoAuth
	}
	if code := p.checkPlace(path, parent.owner); code != messages.ErrOK {
		return nil, code
	}
	quota, code := p.checkQuota(path, 1, int64(len(q.Data)))
	if code != messages.ErrOK {
		return nil, code
	}
	if inherited := p.createdACL(r, q, path, acl, parent.acl); !slices.Equal(inherited, acl) {
		acl = inherited
		if code := p.chargeACL(r, acl); code != messages.ErrOK {
			return nil, code
		}
	}
	txn := &messages.CreateTxn{Path: path, Data: q.Data, ACL: acl, Owner: ownerFor(r, op, q)}
	txn.ParentCreates = p.countAfter(parent.creates)
	if txn.Owner.IsEphemeral() {
		if code := p.checkEphemerals(r, path); code != messages.ErrOK {
			return nil, code
		}
	}
	if code := p.checkLength(r, "bytes in the transaction", messages.TxnSize(txn)); code != messages.ErrOK {
		return nil, code
	}
	created := newRecord(txn, p.zxid, p.time)
	if code := p.chargeMemory(r, path, &record{}, &created); code != messages.ErrOK {
		return nil, code
	}
	p.enterCreate(txn, &created, parentPath, &parent)
	p.chargeQuota(quota, path, 1, int64(len(q.Data)))
	return txn, messages.ErrOK
}

// checkCreator checks the permission for a create.
func (p *Processor) checkCreator(r *messages.Request, q *jute.CreateRequest, parentPath string, parent *record) messages.ErrCode {
	// A stored admin sets up the subtrees of applications. It gains no other access to the root, and none below it.
	byParent := p.allowed(r, parentPath, parent.acl, messages.PermCreate) ||
		(parentPath == messages.RootPath && p.auth.StoredRole(r.Identities) == users.Admin)
	_, isRoot := p.subtrees()[q.Path]
	sequential := stage.IsSequentialFlag(q.Flags) // the node gets another path
	switch {
	case byParent && (sequential || !isRoot):
		return messages.ErrOK
	case sequential:
		return messages.ErrNoAuth
	case p.allowedChild(r, q.Path, parentPath, parent.acl, messages.PermCreate):
		return messages.ErrOK
	}
	// Applications create each node on the path to their root, and ignore only NodeExists. In other places, a client that may only read
	// must get NoAuth as from ZooKeeper, because that is how it learns that it has been fenced.
	node, exists := p.pending.get(q.Path)
	restricted := slices.ContainsFunc(p.opts.RootACL, func(entry messages.ACL) bool { return slices.Contains(parent.acl, entry) })
	isTop := isRoot || (restricted && parentPath == messages.RootPath && q.Path != messages.RootPath)
	if exists && (byParent || p.client(r).HasHomeBelow(q.Path) || (isTop && p.allowed(r, q.Path, node.acl, messages.PermRead))) {
		return messages.ErrNodeExists
	}
	return messages.ErrNoAuth
}

// checkFlags comes before every other check.
func (p *Processor) checkFlags(op messages.OpCode, q *jute.CreateRequest) messages.ErrCode {
	switch {
	case q.Flags < stage.FlagPersistent || q.Flags > stage.FlagPersistentSequentTTL:
		return messages.ErrBadArguments
	case stage.IsTTLFlag(q.Flags) && !p.opts.ExtendedTypes:
		return messages.ErrUnimplemented
	case stage.IsTTLFlag(q.Flags) && (q.TTL <= 0 || q.TTL > messages.MaxTTL):
		return messages.ErrBadArguments // create and create2 carry no TTL, so they end here too
	case op == messages.OpCreateTTL && !stage.IsTTLFlag(q.Flags):
		return messages.ErrBadArguments
	}
	return messages.ErrOK
}

func (p *Processor) checkPlace(path string, parent messages.Owner) messages.ErrCode {
	if !messages.ValidPath(path) {
		return messages.ErrBadArguments
	}
	if _, exists := p.pending.get(path); exists {
		return messages.ErrNodeExists
	}
	if parent.IsEphemeral() {
		return messages.ErrNoChildrenForEphemerals
	}
	return messages.ErrOK
}

// rawParent cuts the last component off and doesn't check the rest: an invalid parent is simply not found.
func rawParent(path string) (parent string, ok bool) {
	i := strings.LastIndexByte(path, '/')
	if i < 0 || strings.IndexByte(path, 0) >= 0 {
		return "", false
	}
	if i <= 1 && path[0] == '/' {
		return messages.RootPath, true // "/x", and "//x", which fails later
	}
	return path[:i], true
}

func ownerFor(r *messages.Request, op messages.OpCode, q *jute.CreateRequest) messages.Owner {
	switch {
	case op == messages.OpCreateContainer:
		return messages.ContainerOwner
	case op == messages.OpCreateTTL:
		return messages.TTLOwner(q.TTL)
	case stage.MakesEphemeral(op, q.Flags):
		return messages.SessionOwner(r.Session)
	}
	return 0
}

// enterCreate adds a node to the overlay, and updates the record of its parent.
func (p *Processor) enterCreate(t *messages.CreateTxn, created *record, parentPath string, parent *record) {
	parent.creates = t.ParentCreates
	parent.children++
	parent.pzxid = p.zxid
	p.pending.set(parentPath, parent, p.zxid)
	p.pending.set(t.Path, created, p.zxid)
	p.pending.countEphemeral(t.Owner, t.Path, 1)
}
