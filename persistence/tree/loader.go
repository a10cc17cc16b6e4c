package tree

import (
	"errors"
	"fmt"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/internal/readahead"
)

// Loader builds a tree from the records of a snapshot. Records that contradict each other give an error that wraps
// ErrRecord, never a panic; the memory that it takes is bounded by the size of what it was given.
type Loader struct {
	t      *Tree
	err    error
	kind   byte // of the record before
	header HeaderRecord
	end    EndRecord
	acls   map[uint32]uint32 // id in the snapshot → in the table
	slots  slotMap[uint32]
	parent struct{ from, to uint32 } // the parent that was asked for last
	acl    struct{ from, to uint32 }
	node   NodeRecord
	known  int // nodes whose record has come; others have only been named as a parent

	keeps   func(*NodeRecord) bool // selects the nodes of a partial tree; nil for all nodes
	skipped int                    // nodes that keeps has rejected
}

// NewLoader returns a loader that waits for the header.
func NewLoader() *Loader {
	l := &Loader{t: newEmpty(), acls: map[uint32]uint32{}}
	l.parent.from, l.acl.from = none, none
	return l
}

// Add takes the next record. It keeps nothing of the record's bytes. After an error every further call fails.
func (l *Loader) Add(kind byte, record []byte) error {
	if l.err == nil {
		l.err = l.add(kind, record)
	}
	return l.err
}

// next checks that a record of that kind may come.
func (l *Loader) next(kind byte) error {
	switch {
	case l.kind == 0 && kind != KindHeader:
		return fmt.Errorf("%w: the first record has kind %d, expected %d", ErrRecord, kind, KindHeader)
	case kind < l.kind, kind == l.kind && (kind == KindHeader || kind == KindEnd):
		return fmt.Errorf("%w: unexpected record of kind %d after kind %d", ErrRecord, kind, l.kind)
	}
	l.kind = kind
	return nil
}

func (l *Loader) add(kind byte, record []byte) error {
	if err := l.next(kind); err != nil {
		return err
	}
	switch kind {
	case KindNode:
		if err := l.node.decode(record); err != nil {
			return err
		}
		return l.addNode(&l.node)
	case KindHeader:
		return l.addHeader(record)
	case KindACL:
		return l.addACL(record)
	case KindSession:
		return l.addSession(record)
	case KindEnd:
		return l.end.decode(record)
	}
	return fmt.Errorf("%w: unknown record kind %d", ErrRecord, kind)
}

func (l *Loader) addHeader(record []byte) error {
	if err := l.header.decode(record); err != nil {
		return err
	}
	l.t.zxid, l.t.tombstones.since = l.header.Zxid, l.header.Zxid // unless an extension follows
	if slot := l.slot(rootSlot); slot != rootSlot {
		panic("tree: the first slot of a new tree is not the root slot")
	}
	return nil
}

func (l *Loader) addACL(record []byte) error {
	var r ACLRecord
	if err := r.decode(record); err != nil {
		return err
	}
	if _, ok := l.acls[r.ID]; ok {
		return fmt.Errorf("%w: duplicate ACL %d", ErrRecord, r.ID)
	}
	if r.IsExtension() {
		if err := l.t.readRecord(&r); err != nil {
			return err
		}
		r.List = nil
	}
	l.acls[r.ID] = l.t.acls.intern(r.List) // a use that Finish takes back
	return nil
}

func (l *Loader) addSession(record []byte) error {
	var r SessionRecord
	if err := r.decode(record); err != nil {
		return err
	}
	if _, ok := l.t.sessions.byID[r.ID]; ok || r.ID == 0 {
		return fmt.Errorf("%w: duplicate or zero session id %v", ErrRecord, r.ID)
	}
	l.t.addSession(sessionRecord{id: r.ID, timeout: r.Timeout, password: r.Password})
	return nil
}

// slot maps a slot of the snapshot to one of the tree, taking a new one at the first mention.
func (l *Loader) slot(from uint32) uint32 {
	p := l.slots.at(from)
	if *p == 0 {
		*p = l.t.newSlot() + 1
	}
	return *p - 1
}

func (l *Loader) addNode(r *NodeRecord) error {
	if err := l.checkNode(r); err != nil {
		return err
	}
	if l.keeps != nil && !l.keeps(r) {
		l.skipped++
		return nil
	}
	acl, err := l.aclID(r)
	if err != nil {
		return err
	}
	slot := l.slot(r.Slot)
	if r.Parent != l.parent.from {
		l.parent.from, l.parent.to = r.Parent, l.slot(r.Parent)
	}
	t, parent := l.t, l.parent.to
	if t.nodes.at(slot).ref != noRef {
		return fmt.Errorf("%w: duplicate node %d", ErrRecord, r.Slot)
	}
	t.setRecord(slot, parent, r, acl)
	l.known++
	if slot != rootSlot {
		t.linkChild(parent, slot)
	}
	return nil
}

// newSlot takes the slot of a node whose record is yet to come.
func (t *Tree) newSlot() uint32 {
	slot := allocItem(&t.nodes)
	nd := t.nodes.at(slot)
	nd.ref, nd.next, nd.prev = noRef, none, none
	return slot
}

// setRecord gives a new slot what the record says, but for its places in the index and among its parent's children. Slot, parent and
// ACL are the tree's own.
func (t *Tree) setRecord(slot, parent uint32, r *NodeRecord, acl uint32) {
	nd := t.nodes.at(slot)
	nd.czxid, nd.mzxid, nd.times, nd.version = r.Czxid, r.Mzxid, t.timesOf(r.Ctime, r.Mtime), r.Version
	*t.metaOf(nd) = meta(acl) // there is a dir if a child came before
	nd.ref = t.arena.add(parent, asString(r.Name), r.Data)
	t.acls.entries[acl].refs++
	if nd.dir() == none && (r.Creates != 0 || r.Pzxid != r.Czxid) {
		t.addDir(nd)
	}
	if i := nd.dir(); i != none {
		t.dirs.at(i).pzxid = r.Pzxid
		t.setCreates(slot, r.Creates)
	}
	t.outliers.trackValue(slot, len(r.Data))
	if r.Owner != 0 || r.Aversion != 0 {
		x := t.extraFor(slot)
		x.owner, x.aversion = r.Owner, r.Aversion
		t.own(t.extraOf(nd))
	}
}

func (l *Loader) checkNode(r *NodeRecord) error {
	switch {
	case r.Slot == none || r.Parent == none:
		return fmt.Errorf("%w: invalid slot in node %d with parent %d", ErrRecord, r.Slot, r.Parent)
	case r.Slot == rootSlot:
		if r.Parent != rootSlot || len(r.Name) > 0 {
			return fmt.Errorf("%w: the root has parent %d and name %q", ErrRecord, r.Parent, r.Name)
		}
	case !validName(asString(r.Name)):
		return fmt.Errorf("%w: node %d has the invalid name %q", ErrRecord, r.Slot, r.Name)
	}
	return nil
}

func validName(name string) bool {
	if name == "" || strings.IndexByte(name, '/') >= 0 {
		return false
	}
	for i := range len(name) {
		c := name[i]
		if c < 0x20 || c >= 0x7f || c == '.' { // look closer
			return messages.ValidPath("/" + name)
		}
	}
	return true
}

func (l *Loader) aclID(r *NodeRecord) (uint32, error) {
	if r.ACL != l.acl.from {
		to, ok := l.acls[r.ACL]
		if !ok {
			return 0, fmt.Errorf("%w: node %d refers to missing ACL %d", ErrRecord, r.Slot, r.ACL)
		}
		l.acl.from, l.acl.to = r.ACL, to
	}
	return l.acl.to, nil
}

// Finish checks that the records were complete and consistent, and returns the tree. The loader is of no use then.
func (l *Loader) Finish() (*Tree, error) {
	t := l.t
	switch {
	case l.err != nil:
		return nil, l.err
	case l.kind != KindEnd:
		return nil, fmt.Errorf("%w: the end record is missing", ErrRecord)
	case l.known != t.nodes.live:
		return nil, fmt.Errorf("%w: %d nodes are referenced as parents but have no record", ErrRecord, t.nodes.live-l.known)
	case uint64(l.known+l.skipped) != l.header.Nodes || l.end.Nodes != l.header.Nodes:
		return nil, fmt.Errorf("%w: found %d nodes, but the header lists %d", ErrRecord, l.known+l.skipped, l.header.Nodes)
	case uint64(len(t.sessions.byID)) != l.header.Sessions:
		return nil, fmt.Errorf("%w: found %d sessions, but the header lists %d", ErrRecord, t.SessionCount(), l.header.Sessions)
	case uint64(len(l.acls)) != l.header.ACLs:
		return nil, fmt.Errorf("%w: found %d ACLs, but the header lists %d", ErrRecord, len(l.acls), l.header.ACLs)
	}
	for _, id := range l.acls {
		t.acls.release(id)
	}
	// Both steps read every node, and neither uses what the other writes.
	indexed := readahead.Start(func(duplicate *ref) (more bool) {
		*duplicate = t.fillIndex()
		return false
	})
	reached := t.sumUp()
	if r := *<-indexed.Full; r != noRef {
		return nil, fmt.Errorf("%w: two children of one node are named %q", ErrRecord, t.arena.name(r))
	}
	if reached != t.nodes.live {
		return nil, fmt.Errorf("%w: %d nodes are unreachable from the root", ErrRecord, t.nodes.live-reached)
	}
	if l.skipped == 0 && t.digest != l.end.Digest {
		return nil, fmt.Errorf("%w: digest mismatch: computed %x, stored %x", ErrRecord, t.digest, l.end.Digest)
	}
	for _, p := range []string{messages.SystemPath, messages.QuotaPath, messages.ConfigPath} {
		if t.find(p) == none {
			return nil, errors.Join(ErrRecord, fmt.Errorf("built-in node %s is missing", p))
		}
	}
	t.reloadQuotas()
	return t, nil
}

// pathLevel is a directory on the way to a node: how long its path is, and the hash of this path, from which those of its children go on.
// So a chain of nodes costs what its names have bytes, and not its paths.
type pathLevel struct {
	length int
	hash   xxhash.Digest
}

// sumUp adds all nodes to size and digest. It returns how many it found.
func (t *Tree) sumUp() int {
	count := 0
	name := make([]byte, 0, 256) // with the slash before it
	above := pathLevel{}
	above.hash.Reset()
	levels := make([]pathLevel, 0, 32)
	for s := uint32(rootSlot); ; {
		nd := t.nodes.at(s)
		e := t.arena.get(nd.ref)
		name = append(append(name[:0], '/'), e.name...)
		here := above
		_, _ = here.hash.Write(name)
		here.length += len(name)
		hash := here.hash.Sum64()
		t.digest += dataDigest(hash, e.data) + t.statDigest(hash, nd)
		t.size += int64(here.length + len(e.data))
		t.countPath(t.ownerOf(nd), here.length)
		count++
		if first := t.dirOf(nd).first; first != none {
			if levels = append(levels, above); s != rootSlot { // the root's children have one slash, too
				above = here
			}
			s = first
			continue
		}
		for s != rootSlot && t.nodes.at(s).next == none {
			s = t.parent(s)
			above = levels[len(levels)-1]
			levels = levels[:len(levels)-1]
		}
		if s == rootSlot {
			return count
		}
		s = t.nodes.at(s).next
	}
}

// Records are successive records of a snapshot, decoded before the loader gets them: that can happen on another goroutine. The zero
// value is empty.
type Records struct {
	items []loadedRecord
	nodes []NodeRecord
	bytes []byte // what items and nodes are parts of
}

type loadedRecord struct {
	kind  byte
	bytes []byte // of a record that is no node
	err   error  // of a node that can't be decoded
}

// Reset makes it empty. Its memory is used again.
func (r *Records) Reset() {
	clear(r.items)
	r.items, r.nodes, r.bytes = r.items[:0], r.nodes[:0], r.bytes[:0]
}

// Len is the number of records.
func (r *Records) Len() int { return len(r.items) }

// Bytes is how many bytes they have.
func (r *Records) Bytes() int { return len(r.bytes) }

// Add copies a record.
func (r *Records) Add(kind byte, record []byte) {
	from := len(r.bytes)
	r.bytes = append(r.bytes, record...) // a new array leaves the former one to the records that are in it
	item := loadedRecord{kind: kind, bytes: r.bytes[from:]}
	if kind == KindNode {
		r.nodes = append(r.nodes, NodeRecord{})
		item.bytes, item.err = nil, r.nodes[len(r.nodes)-1].decode(item.bytes)
	}
	r.items = append(r.items, item)
}

// AddAll takes records, in their order, as Add does.
func (l *Loader) AddAll(r *Records) error {
	nodes := r.nodes
	for i := range r.items {
		item := &r.items[i]
		if l.err != nil {
			break
		}
		if item.kind != KindNode {
			l.err = l.add(item.kind, item.bytes)
			continue
		}
		if l.err = l.next(KindNode); l.err == nil {
			l.err = item.err
		}
		if l.err == nil {
			l.err = l.addNode(&nodes[0])
		}
		nodes = nodes[1:]
	}
	return l.err
}
