package tree

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// ErrBroken is what every error of Apply wraps: the transaction does not fit the tree, so one of the two is wrong, and
// the server must not go on.
var ErrBroken = errors.New("the transaction is inconsistent with the tree")

// Result tells what a transaction did. Apply resets and reuses it.
type Result struct {
	Path    string               // of the node that was created, deleted or changed
	Stat    messages.Stat        // of that node afterwards; zero for a delete
	Ops     []OpResult           // one for each operation of a multi, in order
	Changes []Change             // what watches want to know, in order
	Session messages.SessionInfo // the session that was opened
	Closed  messages.SessionID   // the session that was closed
	// TTLCreated and TTLDeleted are the numbers of TTL nodes that were created and deleted.
	TTLCreated, TTLDeleted int64
}

// OpResult is the outcome of one operation of a multi. Stat is that of right after this operation; it is zero for a
// delete and a check.
type OpResult struct {
	Op   messages.OpCode
	Path string
	Stat messages.Stat
}

// Change is something that can fire watches: a node was created or deleted, or its data changed. ACL is the node's,
// for a deleted one its last; ParentACL is set for creates and deletes. Both are shared and never changed in place.
type Change struct {
	Event     messages.EventType
	Path      string
	ACL       []messages.ACL
	ParentACL []messages.ACL
}

// maxReusedResults is the maximum number of operations and changes whose memory a Result reuses.
const maxReusedResults = 32 << 10

func (r *Result) reset() {
	if cap(r.Ops) > maxReusedResults || cap(r.Changes) > maxReusedResults {
		r.Ops, r.Changes = nil, nil
	}
	r.Path, r.Stat = "", messages.Stat{}
	r.Ops, r.Changes = r.Ops[:0], r.Changes[:0]
	r.Session, r.Closed = messages.SessionInfo{}, 0
	r.TTLCreated, r.TTLDeleted = 0, 0
}

// Apply makes the transaction part of the tree. An error means that it does not fit; it wraps ErrBroken and says why,
// and nothing of the transaction was applied. out is overwritten; its strings and slices stay valid until the next
// Apply with the same out.
func (t *Tree) Apply(h *messages.TxnHeader, body messages.TxnBody, out *Result) error {
	out.reset()
	if err := t.checkZxid(h); err != nil {
		return err
	}
	return t.endApply(h, body, out, t.apply(h, body, out))
}

func (t *Tree) checkZxid(h *messages.TxnHeader) error {
	if !h.Zxid.Follows(t.zxid) {
		return fmt.Errorf("apply %v: the zxid does not follow %v: %w", h.Zxid, t.zxid, ErrBroken)
	}
	return nil
}

// endApply completes a transaction whose operations have returned err.
func (t *Tree) endApply(h *messages.TxnHeader, body messages.TxnBody, out *Result, err error) error {
	if t.expected = 0; err != nil {
		out.reset()
		return fmt.Errorf("apply %v %v: %w: %w", h.Zxid, h.Op, err, ErrBroken)
	}
	t.zxid = h.Zxid
	t.unsaved += txnWeight(body, out)
	if h.Zxid%digestInterval == 0 {
		t.digests.add(ZxidDigest{t.zxid, t.digest})
	}
	return nil
}

func (t *Tree) apply(h *messages.TxnHeader, body messages.TxnBody, out *Result) error {
	switch b := body.(type) {
	case *messages.CreateSessionTxn:
		return t.openSession(h, b, out)
	case *messages.CloseSessionTxn:
		t.closeSession(h, b, 0, len(b.Paths), out)
		return nil
	case *messages.MultiTxn:
		return t.applyMulti(h, b, out)
	}
	var op OpResult
	err := t.applyOne(h, body, out, &op)
	out.Path, out.Stat = op.Path, op.Stat
	return err
}

// applyOne applies a body that may also be an operation of a multi.
func (t *Tree) applyOne(h *messages.TxnHeader, body messages.TxnBody, out *Result, op *OpResult) error {
	if t.replayer != nil {
		t.expected = t.replayer.nextHint(t)
	}
	switch b := body.(type) {
	case *messages.CreateTxn:
		op.Path = b.Path
		return t.create(h, b, out, op)
	case *messages.DeleteTxn:
		op.Path = b.Path
		return t.delete(h, b.Path, out)
	case *messages.SetDataTxn:
		op.Path = b.Path
		return t.setData(h, b, out, op)
	case *messages.SetACLTxn:
		op.Path = b.Path
		return t.setACL(b, op)
	}
	return fmt.Errorf("unexpected transaction type %T", body)
}

func (t *Tree) create(h *messages.TxnHeader, b *messages.CreateTxn, out *Result, op *OpResult) error {
	name := messages.BaseName(b.Path)
	if !strings.HasPrefix(b.Path, messages.RootPath) || !validName(name) {
		return fmt.Errorf("create %q: invalid path", b.Path)
	}
	parentPath := b.Path[:max(len(b.Path)-len(name)-1, 1)]
	parent := t.seekParent(b.Path)
	if parent == none { // so it is if the parent's path is malformed
		return fmt.Errorf("create %q: the parent does not exist", b.Path)
	}
	existing, free := t.findOrVacancy(t.hash(parent, name), parent, name)
	if existing != none {
		return fmt.Errorf("create %q: the node already exists", b.Path)
	}
	slot := t.addNodeAt(free, parent, name, newNode{data: b.Data, acl: b.ACL, owner: b.Owner, zxid: h.Zxid, time: h.Time})
	hash := hashPath(b.Path)
	t.digest += dataDigest(hash, b.Data) + t.statDigest(hash, t.nodes.at(slot))
	t.size += int64(len(b.Path) + len(b.Data))
	t.countPath(b.Owner, len(b.Path))
	if b.Owner.TTL() > 0 {
		out.TTLCreated++
	}
	t.touchParent(h.Zxid, parentPath, parent, b.ParentCreates)
	n := Node{t, slot}
	op.Stat = messages.Stat{
		Czxid: h.Zxid, Mzxid: h.Zxid, Pzxid: h.Zxid, Ctime: h.Time, Mtime: h.Time,
		EphemeralOwner: int64(b.Owner.Session()), DataLength: int32(len(b.Data)),
	}
	if t.quotas.matter(b.Path) {
		t.quotaCreated(b.Path, parentPath, name, int64(len(b.Data)))
	}
	out.Changes = append(out.Changes, Change{
		Event: messages.EventNodeCreated, Path: b.Path, ACL: n.ACL(), ParentACL: Node{t, parent}.ACL(),
	})
	return nil
}

// touchParent records in the parent that a child came or went. The number of creates is only raised.
func (t *Tree) touchParent(zxid messages.Zxid, path string, parent uint32, creates int64) {
	t.beforeChange(parent)
	hash := hashPath(path)
	nd := t.nodes.at(parent)
	d := t.dirs.at(nd.dir())
	t.digest -= t.statDigest(hash, nd)
	d.pzxid = zxid
	if creates > t.createsOf(nd, d) {
		t.setCreates(parent, creates)
	}
	t.digest += t.statDigest(hash, nd)
}

func (t *Tree) delete(h *messages.TxnHeader, path string, out *Result) error {
	slot := t.seek(path)
	if err := t.mayDelete(path, slot); err != nil {
		return err
	}
	t.deleteSlot(h, path, slot, out)
	return nil
}

func (t *Tree) mayDelete(path string, slot uint32) error {
	if slot == none {
		return fmt.Errorf("delete %q: the node does not exist", path)
	}
	if messages.IsBuiltIn(path) || slot == rootSlot {
		return fmt.Errorf("delete %q: cannot delete a built-in node", path)
	}
	if n := t.dirOf(t.nodes.at(slot)).count; n > 0 {
		return fmt.Errorf("delete %q: the node has %d children", path, n)
	}
	return nil
}

func (t *Tree) deleteSlot(h *messages.TxnHeader, path string, slot uint32, out *Result) {
	n := Node{t, slot}
	parent := t.parent(slot)
	parentPath, data := messages.ParentPath(path), n.Data()
	bytes := int64(len(data))
	out.Changes = append(out.Changes, Change{
		Event: messages.EventNodeDeleted, Path: path, ACL: n.ACL(), ParentACL: Node{t, parent}.ACL(),
	})
	t.beforeChange(slot)
	hash := hashPath(path)
	t.digest -= dataDigest(hash, data) + t.statDigest(hash, n.node())
	t.tombstones.add(hash, n.Counters())
	t.size -= int64(len(path)) + bytes
	owner := t.ownerOf(t.nodes.at(slot))
	if t.countPath(owner, -len(path)); owner.TTL() > 0 {
		out.TTLDeleted++
	}
	t.touchParent(h.Zxid, parentPath, parent, math.MinInt32)
	t.removeNode(slot)
	if t.quotas.matter(path) {
		t.quotaAdjust(path, -bytes, -1)
	}
}

func (t *Tree) setData(h *messages.TxnHeader, b *messages.SetDataTxn, out *Result, op *OpResult) error {
	slot := t.seek(b.Path)
	if slot == none {
		return fmt.Errorf("setData %q: the node does not exist", b.Path)
	}
	t.beforeChange(slot)
	hash := hashPath(b.Path)
	nd := t.nodes.at(slot)
	old := t.arena.data(nd.ref)
	t.digest -= dataDigest(hash, old) + t.statDigest(hash, nd)
	t.setEntry(slot, b.Data)
	nd.mzxid, nd.times, nd.version = h.Zxid, t.timesOf(t.ctime(nd), h.Time), b.Version
	t.digest += dataDigest(hash, b.Data) + t.statDigest(hash, nd)
	diff := int64(len(b.Data) - len(old))
	t.size += diff
	if t.quotas.matter(b.Path) {
		t.quotaAdjust(b.Path, diff, 0)
	}
	n := Node{t, slot}
	op.Stat = n.Stat()
	out.Changes = append(out.Changes, Change{Event: messages.EventNodeDataChanged, Path: b.Path, ACL: n.ACL()})
	return nil
}

func (t *Tree) setACL(b *messages.SetACLTxn, op *OpResult) error {
	slot := t.seek(b.Path)
	if slot == none {
		return fmt.Errorf("setACL %q: the node does not exist", b.Path)
	}
	t.beforeChange(slot)
	hash := hashPath(b.Path)
	nd := t.nodes.at(slot)
	t.digest -= t.statDigest(hash, nd)
	x := t.extraFor(slot)
	old := x.acl
	x.acl, x.aversion = t.acls.intern(b.ACL), b.Version
	t.acls.release(old)
	t.digest += t.statDigest(hash, nd)
	op.Stat = Node{t, slot}.Stat()
	return nil
}

// beforeChange must be called before anything of a node changes that its record in a snapshot shows.
func (t *Tree) beforeChange(slot uint32) {
	if t.snapshot != nil {
		t.snapshot.beforeChange(slot)
	}
}
