package tree

import (
	"math"

	"github.com/troupekeeper/troupe/messages"
)

// node is the part of a znode that every znode needs: 48 bytes, no pointer. Its parent is in its entry, beside the name.
// What only some have is out of line: a node that ever had a child has a dir, one with an owner or a changed ACL version
// has an extra.
type node struct {
	czxid, mzxid messages.Zxid
	times        nodeTimes
	ref          ref // parent, name and data in the arena
	version      int32
	next, prev   uint32 // siblings; none at the ends
	meta         meta
}

// meta leads to a node's ACL, and to its dir and extra if it has them. It is the id of the ACL; or, with hasExtra, the index of the extra,
// which has the ACL; or, with hasDir, the index of the dir, which has the meta that the node would have without it.
type meta uint32

const (
	hasExtra meta = 1 << 31
	hasDir   meta = 1 << 30
)

// dir is the index of the node's dir, none until the first child.
func (nd *node) dir() uint32 {
	if nd.meta&hasDir == 0 {
		return none
	}
	return uint32(nd.meta &^ hasDir)
}

// metaOf is the node's meta without regard to its dir.
func (t *Tree) metaOf(nd *node) *meta {
	if nd.meta&hasDir == 0 {
		return &nd.meta
	}
	return &t.dirs.at(nd.dir()).meta
}

// extraOf is the index of the node's extra, or none.
func (t *Tree) extraOf(nd *node) uint32 {
	m := *t.metaOf(nd)
	if m&hasExtra == 0 {
		return none
	}
	return uint32(m &^ hasExtra)
}

// dir is what a node has because of its children. The dirs are a tree of their own, which is much smaller where most nodes are leaves.
type dir struct {
	pzxid       messages.Zxid
	creates     int32  // creates below this node ever, up to 2³¹-1; see createsOf and setCreates
	count       int32  // children
	listBytes   uint32 // encoded size of the children's names; see trackList
	first, last uint32 // children
	up          uint32 // the parent's dir; none for the root's
	firstDir    uint32 // one of the children's dirs; their order means nothing
	next, prev  uint32 // dirs of siblings
	meta        meta   // of the node, but for its dir
}

// extra is what ephemerals, containers, TTL nodes and nodes with a changed ACL have.
type extra struct {
	owner      messages.Owner
	acl        uint32
	aversion   int32
	slot       uint32 // the node
	next, prev uint32 // extras of the same session, or of all containers and TTL nodes
}

// Node is a handle of one znode for reading. It is valid until the next Apply; the zero Node is none.
type Node struct {
	t    *Tree
	slot uint32
}

func (n Node) node() *node { return n.t.nodes.at(n.slot) }

func (n Node) dir() *dir { return n.t.dirOf(n.node()) }

// noDir stands for the dir of a node that never had a child. It is never written.
var noDir = newDir(0)

func newDir(pzxid messages.Zxid) dir {
	return dir{pzxid: pzxid, first: none, last: none, up: none, firstDir: none, next: none, prev: none}
}

func (t *Tree) dirOf(nd *node) *dir {
	if nd.meta&hasDir == 0 {
		return &noDir
	}
	return t.dirs.at(nd.dir())
}

// parent is the parent's slot; the root is its own.
func (t *Tree) parent(slot uint32) uint32 { return t.arena.parent(t.nodes.at(slot).ref) }

func (t *Tree) ownerOf(nd *node) messages.Owner {
	if x := t.extraOf(nd); x != none {
		return t.extras.at(x).owner
	}
	return 0
}

func (t *Tree) aclOf(nd *node) uint32 {
	m := *t.metaOf(nd)
	if m&hasExtra == 0 {
		return uint32(m)
	}
	return t.extras.at(uint32(m &^ hasExtra)).acl
}

func (t *Tree) aversionOf(nd *node) int32 {
	if x := t.extraOf(nd); x != none {
		return t.extras.at(x).aversion
	}
	return 0
}

func (t *Tree) pzxidOf(nd *node) messages.Zxid {
	if nd.meta&hasDir == 0 {
		return nd.czxid
	}
	return t.dirs.at(nd.dir()).pzxid
}

// Stat is what a client sees of the node: cversion counts creates and deletes of children, ephemeralOwner is set for
// real ephemerals alone.
func (n Node) Stat() (st messages.Stat) {
	nd := n.node()
	st.Czxid, st.Mzxid, st.Pzxid = nd.czxid, nd.mzxid, nd.czxid
	st.Ctime, st.Mtime = n.t.ctime(nd), n.t.mtime(nd)
	st.Version, st.DataLength = nd.version, int32(len(n.t.arena.data(nd.ref)))
	if i := nd.dir(); i != none {
		d := n.t.dirs.at(i)
		st.Pzxid, st.NumChildren, st.Cversion = d.pzxid, d.count, 2*int32(n.t.createsOf(nd, d))-d.count
	}
	if i := n.t.extraOf(nd); i != none {
		x := n.t.extras.at(i)
		st.Aversion, st.EphemeralOwner = x.aversion, int64(x.owner.Session())
	}
	return st
}

// Data is the node's data; nil is not the same as empty. The slice is the tree's: it is valid until the next Apply, so
// who wants to keep the bytes copies them, and nobody may write to it.
func (n Node) Data() []byte { return expose(n.t, n.t.arena.data(n.node().ref)) }

// DataLength is the length of the data in bytes.
func (n Node) DataLength() int { return len(n.t.arena.data(n.node().ref)) }

// ACL is the node's list. It is shared and never changed in place.
func (n Node) ACL() []messages.ACL { return expose(n.t, n.t.acls.list(n.t.aclOf(n.node()))) }

// Owner is the stored owner: 0, a session, or the marker of a container or TTL node.
func (n Node) Owner() messages.Owner { return n.t.ownerOf(n.node()) }

// Creates returns how many children were ever created below the node, which is the number that the next sequential child gets. It exceeds
// 2³¹-1 only with keeper.compatible.
func (n Node) Creates() int64 {
	nd := n.node()
	return n.t.createsOf(nd, n.t.dirOf(nd))
}

// NumChildren is how many children the node has now.
func (n Node) NumChildren() int { return int(n.dir().count) }

// Version counts the changes of the data.
func (n Node) Version() int32 { return n.node().version }

// Aversion counts the changes of the ACL.
func (n Node) Aversion() int32 { return n.t.aversionOf(n.node()) }

// Czxid is the transaction that created the node.
func (n Node) Czxid() messages.Zxid { return n.node().czxid }

// Mzxid is the transaction that last changed the data.
func (n Node) Mzxid() messages.Zxid { return n.node().mzxid }

// Pzxid is the transaction that last created or deleted a child.
func (n Node) Pzxid() messages.Zxid { return n.t.pzxidOf(n.node()) }

// EachChild calls yield with the name of each child, in no order that means anything. The names are the tree's, valid
// until the next Apply.
func (n Node) EachChild(yield func(name []byte)) {
	for c := n.dir().first; c != none; {
		child := n.t.nodes.at(c)
		yield(expose(n.t, n.t.arena.name(child.ref)))
		c = child.next
	}
}

// Name is the last part of the path; the root's is empty. It is the tree's, valid until the next Apply.
func (n Node) Name() []byte { return expose(n.t, n.t.arena.name(n.node().ref)) }

// NameLength is the length of the last part of the path; the root's is 0.
func (n Node) NameLength() int { return len(n.t.arena.name(n.node().ref)) }

// Children goes through the children, in no order that means anything. The tree must not change meanwhile.
func (n Node) Children(yield func(child Node) bool) {
	for c := n.dir().first; c != none && yield(Node{n.t, c}); {
		c = n.t.nodes.at(c).next
	}
}

// AppendChildren appends the names of the children to dst.
func (n Node) AppendChildren(dst []string) []string {
	n.EachChild(func(name []byte) { dst = append(dst, string(name)) })
	return dst
}

// Path is the node's full path.
func (n Node) Path() string { return n.t.path(n.slot) }

func (t *Tree) path(slot uint32) string {
	if slot == rootSlot {
		return messages.RootPath
	}
	size := 0
	for s := slot; s != rootSlot; s = t.parent(s) {
		size += 1 + len(t.arena.name(t.nodes.at(s).ref))
	}
	buf := make([]byte, size)
	for s := slot; s != rootSlot; s = t.parent(s) {
		name := t.arena.name(t.nodes.at(s).ref)
		size -= len(name)
		copy(buf[size:], name)
		size--
		buf[size] = '/'
	}
	return asString(buf)
}

// nodeTimes are ctime and mtime, milliseconds since 1970, in 48 bits each. A time that is thousands of years away, as a put may give a
// node, stands among the tree's farTimes.
type nodeTimes struct {
	ctimeLow, mtimeLow   uint32
	ctimeHigh, mtimeHigh int16
}

// isFar in place of a time's upper bits says that the lower ones are its place among the farTimes.
const isFar = math.MinInt16

// farTimes has each of them once, for as long as the tree lives.
type farTimes struct {
	all    []int64
	places map[int64]uint32
}

func (f *farTimes) pack(t int64) (low uint32, high int16) {
	if high := t >> 32; high > isFar && high <= math.MaxInt16 {
		return uint32(t), int16(high)
	}
	place, ok := f.places[t]
	if !ok {
		if f.places == nil {
			f.places = map[int64]uint32{}
		}
		place = uint32(len(f.all))
		f.all, f.places[t] = append(f.all, t), place
	}
	return place, isFar
}

func (f *farTimes) unpack(low uint32, high int16) int64 {
	if high == isFar {
		return f.all[low]
	}
	return int64(high)<<32 | int64(low)
}

func (t *Tree) timesOf(ctime, mtime int64) (n nodeTimes) {
	n.ctimeLow, n.ctimeHigh = t.far.pack(ctime)
	n.mtimeLow, n.mtimeHigh = t.far.pack(mtime)
	return n
}

func (t *Tree) ctime(nd *node) int64 { return t.far.unpack(nd.times.ctimeLow, nd.times.ctimeHigh) }

func (t *Tree) mtime(nd *node) int64 { return t.far.unpack(nd.times.mtimeLow, nd.times.mtimeHigh) }
