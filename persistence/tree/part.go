package tree

import (
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// NewPart returns a partial tree for a state of which nothing is known but its zxid. It has placeholders for the ancestors of top, so
// that ApplyPart can create that node. The placeholders and the built-in nodes have the czxid 0.
func NewPart(top string, zxid messages.Zxid) *Tree {
	t := New()
	path := ""
	for name := range strings.FieldsFuncSeq(messages.ParentPath(top), isSlash) {
		path += "/" + name
		_ = t.create(&messages.TxnHeader{}, &messages.CreateTxn{Path: path}, &Result{}, &OpResult{}) // a built-in node exists already
	}
	t.zxid = zxid
	return t
}

// ApplyPart applies the part of a transaction that concerns a partial tree: the persistent nodes at, above and below top, and those
// in /zookeeper. If omitDeletes is true, the transaction deletes nothing, so later ones may not fit the tree. Therefore a delete includes
// the node's descendants, a create overwrites an existing node, and a change of a missing node is ignored. out is only working memory.
func (t *Tree) ApplyPart(top string, h *messages.TxnHeader, body messages.TxnBody, omitDeletes bool, out *Result) {
	t.zxid = h.Zxid
	if multi, ok := body.(*messages.MultiTxn); ok {
		for i := range multi.Ops {
			t.ApplyPart(top, h, multi.Ops[i].Body, omitDeletes, out)
		}
		return
	}
	path := messages.TxnPath(body)
	related := messages.HasPathPrefix(path, top) || messages.HasPathPrefix(top, path) || messages.HasPathPrefix(path, messages.SystemPath)
	if path == "" || !related {
		return
	}
	out.reset()
	switch b := body.(type) {
	case *messages.CreateTxn:
		t.createInPart(h, b, out)
	case *messages.DeleteTxn:
		if !omitDeletes && !messages.IsBuiltIn(path) {
			t.deleteAll(h, path, out)
		}
	default:
		_ = t.applyOne(h, body, out, &OpResult{}) // fails for a missing node
	}
}

func (t *Tree) createInPart(h *messages.TxnHeader, b *messages.CreateTxn, out *Result) {
	parent := t.seekParent(b.Path)
	if parent == none {
		return
	}
	t.dirFor(parent)
	t.touchParent(h.Zxid, messages.ParentPath(b.Path), parent, b.ParentCreates)
	if b.Owner.IsEphemeral() || t.create(h, b, out, &OpResult{}) == nil {
		return
	}
	_ = t.setData(h, &messages.SetDataTxn{Path: b.Path, Data: b.Data}, out, &OpResult{}) // the node exists
	_ = t.setACL(&messages.SetACLTxn{Path: b.Path, ACL: b.ACL}, &OpResult{})
}

// deleteAll deletes a node and its descendants, if it exists.
func (t *Tree) deleteAll(h *messages.TxnHeader, path string, out *Result) {
	slot := t.seek(path)
	if slot == none {
		return
	}
	for n := (Node{t, slot}); n.NumChildren() > 0; {
		t.deleteAll(h, t.path(n.dir().first), out)
	}
	out.reset()
	t.deleteSlot(h, path, slot, out)
}
