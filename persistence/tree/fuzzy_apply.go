package tree

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// Apply applies a transaction idempotently. An existing node is not created again, a missing node is not modified, and the counters of
// a parent only increase. A create with a negative ParentCreates increments the parent's count. Closing a session deletes the listed
// nodes and then any other nodes that the session owns.
func (l *FuzzyLoader) Apply(h *messages.TxnHeader, body messages.TxnBody) error {
	l.line = nil // no more nodes may be added
	var err error
	switch b := body.(type) {
	case nil: // a check operation
	case *messages.CreateTxn:
		err = l.create(h, b)
	case *messages.DeleteTxn:
		err = l.delete(h, b.Path)
	case *messages.SetDataTxn:
		l.setData(h, b)
	case *messages.SetACLTxn:
		if slot := l.t.seek(b.Path); slot != none {
			l.setACL(slot, b.ACL)
			l.t.extraFor(slot).aversion = b.Version
		}
	case *messages.CreateSessionTxn:
		l.endSession(h.Session)
		err = l.AddSession(SessionRecord{ID: h.Session, Timeout: b.Timeout, Password: b.Password})
	case *messages.CloseSessionTxn:
		err = l.closeSession(h, b.Paths)
	case *messages.MultiTxn:
		for i := 0; i < len(b.Ops) && err == nil; i++ {
			err = l.Apply(h, b.Ops[i].Body)
		}
	default:
		err = fmt.Errorf("apply %v: unexpected transaction type %T: %w", h.Zxid, body, ErrBroken)
	}
	return err
}

func (l *FuzzyLoader) create(h *messages.TxnHeader, b *messages.CreateTxn) error {
	if !messages.ValidPath(b.Path) || b.Path == messages.RootPath {
		return fmt.Errorf("apply %v: create %q: invalid path: %w", h.Zxid, b.Path, ErrBroken)
	}
	t, name := l.t, messages.BaseName(b.Path)
	parent := t.seekParent(b.Path)
	if parent == none {
		return nil
	}
	if slot := t.findChild(parent, name); slot != none {
		l.setACL(slot, b.ACL)
	} else {
		t.addNode(parent, name, newNode{data: b.Data, acl: b.ACL, owner: b.Owner, zxid: h.Zxid, time: h.Time})
	}
	d := l.t.dirFor(parent)
	creates := b.ParentCreates
	if creates == -1 { // omitted; other negative counts have wrapped
		creates = int64(d.creates + 1)
	}
	if creates > int64(d.creates) {
		d.pzxid = h.Zxid
		t.setCreates(parent, creates)
	}
	return nil
}

// delete removes a node and its descendants. If there are descendants, the snapshot captured them from a node that was later recreated
// at the same path, and later transactions will create them again.
func (l *FuzzyLoader) delete(h *messages.TxnHeader, path string) error {
	if !messages.ValidPath(path) || messages.IsBuiltIn(path) {
		return fmt.Errorf("apply %v: delete %q: invalid path or built-in node: %w", h.Zxid, path, ErrBroken)
	}
	parent := l.t.seekParent(path)
	if parent == none {
		return nil
	}
	if l.t.pzxidOf(l.t.nodes.at(parent)) < h.Zxid {
		l.t.dirFor(parent).pzxid = h.Zxid
	}
	if slot := l.t.findChild(parent, messages.BaseName(path)); slot != none {
		l.removeAll(slot)
	}
	return nil
}

func (l *FuzzyLoader) removeAll(top uint32) {
	for slot := top; ; {
		if first := l.t.dirOf(l.t.nodes.at(slot)).first; first != none {
			slot = first
			continue
		}
		parent := l.t.parent(slot)
		l.t.removeNode(slot)
		if slot == top {
			return
		}
		slot = parent
	}
}

func (l *FuzzyLoader) setData(h *messages.TxnHeader, b *messages.SetDataTxn) {
	slot := l.t.seek(b.Path)
	if slot == none {
		return
	}
	l.t.setEntry(slot, b.Data)
	nd := l.t.nodes.at(slot)
	nd.mzxid, nd.times, nd.version = h.Zxid, l.t.timesOf(l.t.ctime(nd), h.Time), b.Version
}

func (l *FuzzyLoader) setACL(slot uint32, list []messages.ACL) {
	acls, nd := &l.t.acls, l.t.nodes.at(slot)
	old := l.t.aclOf(nd)
	id := acls.intern(list)
	if x := l.t.extraOf(nd); x != none {
		l.t.extras.at(x).acl = id
	} else {
		*l.t.metaOf(nd) = meta(id)
	}
	acls.release(old)
}

func (l *FuzzyLoader) closeSession(h *messages.TxnHeader, paths []string) error {
	l.endSession(h.Session)
	for _, p := range paths {
		if err := l.delete(h, p); err != nil {
			return err
		}
	}
	return l.deleteOwned(h, h.Session)
}

func (l *FuzzyLoader) endSession(id messages.SessionID) {
	if _, ok := l.t.sessions.byID[id]; ok {
		l.t.sessions.remove(id)
	}
}

func (l *FuzzyLoader) deleteOwned(h *messages.TxnHeader, id messages.SessionID) error {
	for _, p := range l.t.Ephemerals(id) {
		if err := l.delete(h, p); err != nil {
			return err
		}
	}
	return nil
}
