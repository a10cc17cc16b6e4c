package tree

import (
	"bytes"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// FuzzyLoader builds a tree from a fuzzy snapshot and the transactions that ran while it was written. ZooKeeper's snapshots are fuzzy:
// they may contain some effects of those transactions. Applying all of the transactions in order makes the tree exact.
//
// Add the ACLs, sessions and nodes first, then apply the transactions, then call Finish. Errors wrap ErrRecord or ErrBroken, and the
// loader must not be used after an error. Its memory use is bounded by the size of its input.
type FuzzyLoader struct {
	t       *Tree
	path    []byte     // path of the last node added
	line    []ancestor // the ancestors of that node, starting at the root, and the node itself
	acls    []uint32   // each holds a reference that Finish releases
	missing uint32     // placeholder for ACLs that the snapshot refers to but does not contain
}

// ancestor is a node with the length of its path.
type ancestor struct {
	length int
	slot   uint32
}

// missingACL is the placeholder for an ACL that the snapshot lacks. It cannot be the ACL of a real node, because its scheme is empty.
var missingACL = []messages.ACL{{ID: messages.Identity{ID: "missing"}}}

// NewFuzzyLoader returns an empty loader.
func NewFuzzyLoader() *FuzzyLoader {
	l := &FuzzyLoader{t: newEmpty()}
	l.missing = l.AddACL(missingACL)
	return l
}

// Tree returns the partially built tree, for reading only. Its digest, size and quotas are not maintained until Finish.
func (l *FuzzyLoader) Tree() *Tree { return l.t }

// AddACL adds an ACL and returns the id by which nodes refer to it.
func (l *FuzzyLoader) AddACL(list []messages.ACL) uint32 {
	id := l.t.acls.intern(list)
	l.acls = append(l.acls, id)
	return id
}

// MissingACL returns the ACL id to use for a node whose ACL is not in the snapshot. A later transaction must supply the ACL.
func (l *FuzzyLoader) MissingACL() uint32 { return l.missing }

// AddSession adds an open session. The loader retains the password slice.
func (l *FuzzyLoader) AddSession(r SessionRecord) error {
	if _, ok := l.t.sessions.byID[r.ID]; ok || r.ID == 0 {
		return fmt.Errorf("%w: duplicate or zero session id %v", ErrRecord, r.ID)
	}
	l.t.sessions.add(sessionRecord{id: r.ID, timeout: r.Timeout, password: r.Password})
	return nil
}

// AddNode adds a node. Its parent must have been added before. The root comes first and has an empty path. The loader sets Slot, Parent
// and Name in the record. The caller sets all other fields, with ACL set to an id from AddACL. The path and the data are copied. Adding
// nodes in depth-first order is fastest.
func (l *FuzzyLoader) AddNode(path []byte, r *NodeRecord) error {
	t := l.t
	if len(path) == 0 {
		if t.nodes.live > 0 {
			return fmt.Errorf("%w: duplicate root node", ErrRecord)
		}
		r.Name, r.Parent, r.Slot = nil, rootSlot, t.newSlot()
		t.setRecord(r.Slot, r.Parent, r, r.ACL)
		l.line = append(l.line, ancestor{0, rootSlot})
		return nil
	}
	at := bytes.LastIndexByte(path, '/')
	if at < 0 || path[0] != '/' || !validName(asString(path[at+1:])) {
		return fmt.Errorf("%w: invalid node path %q", ErrRecord, path)
	}
	if r.Parent = l.parentSlot(path[:at]); r.Parent == none {
		return fmt.Errorf("%w: node %s appears before its parent", ErrRecord, path)
	}
	r.Name = path[at+1:]
	hash := t.hash(r.Parent, asString(r.Name))
	if t.findHash(hash, r.Parent, asString(r.Name)) != none {
		return fmt.Errorf("%w: duplicate node %s", ErrRecord, path)
	}
	r.Slot = t.newSlot()
	t.setRecord(r.Slot, r.Parent, r, r.ACL)
	t.index.insert(hash, r.Slot, t.nodes.at(r.Slot).ref)
	t.linkChild(r.Parent, r.Slot)
	l.path = append(l.path[:0], path...)
	l.line = append(l.line, ancestor{len(path), r.Slot})
	return nil
}

// parentSlot returns the slot for a path. It checks the last node and its ancestors first, and searches the tree only if that fails.
func (l *FuzzyLoader) parentSlot(path []byte) uint32 {
	if len(l.line) == 0 {
		return none
	}
	for l.line[len(l.line)-1].length > len(path) {
		l.line = l.line[:len(l.line)-1]
	}
	last := l.line[len(l.line)-1]
	if last.length == len(path) && bytes.HasPrefix(l.path, path) {
		return last.slot
	}
	l.line = l.line[:1] // the cached ancestors do not apply to this path
	return l.t.find(asString(path))
}
