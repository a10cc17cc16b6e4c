package tree

import (
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// position caches the parent of the node that the writer looked up last. The next transaction often affects a sibling, a child or the
// parent of that node, and its path then need not be resolved from the root. Creating a chain of nested nodes thus takes time
// proportional to the bytes in their paths, instead of one lookup for each component of each path.
//
// A node's path never changes and a node cannot be deleted before its descendants, so only deleting the cached parent itself
// invalidates a position.
type position struct {
	path []byte // a private copy; empty for the root
	slot uint32
}

// seek is like find, but updates the cached position. Only the writer may call it.
func (t *Tree) seek(path string) uint32 {
	if len(path) <= 1 || path[0] != '/' {
		return t.find(path)
	}
	if t.isAt(path, t.expected) {
		return uint32(t.expected)
	}
	if path == asString(t.last.path) {
		return t.last.slot
	}
	parent := t.seekParent(path)
	if parent == none {
		return none
	}
	return t.findChild(parent, path[len(t.last.path)+1:])
}

// seekParent returns the slot of a path's parent, which becomes the cached position if it exists. The path must start with a slash.
func (t *Tree) seekParent(path string) uint32 {
	p := &t.last
	if isChild(path, asString(p.path)) {
		return p.slot
	}
	parent := path[:strings.LastIndexByte(path, '/')]
	slot := t.findNear(p, parent)
	if slot != none {
		p.path, p.slot = append(p.path[:0], parent...), slot
	}
	return slot
}

// findNear resolves a path from a position or from the root, whichever takes fewer steps.
func (t *Tree) findNear(p *position, path string) uint32 {
	if ancestor, rest, ok := t.closeAncestor(asString(p.path), p.slot, path); ok {
		return t.findBelow(ancestor, rest)
	}
	common := commonPath(path, asString(p.path))
	up := strings.Count(asString(p.path[common:]), "/")
	if up > strings.Count(path[:common], "/") {
		return t.findBelow(rootSlot, path)
	}
	slot := p.slot
	for ; up > 0; up-- {
		slot = t.parent(slot)
	}
	return t.findBelow(slot, path[common:])
}

// closeAncestor looks for an ancestor of path, or path itself, among the node at known and slot, its parent and its grandparent. It returns
// that node and the rest of path. If it fails, it returns the root and all of path. The root's path is empty.
func (t *Tree) closeAncestor(known string, slot uint32, path string) (ancestor uint32, rest string, ok bool) {
	for range 3 {
		if messages.HasPathPrefix(path, known) {
			return slot, path[len(known):], true
		}
		known, slot = known[:strings.LastIndexByte(known, '/')], t.parent(slot)
	}
	return rootSlot, path, false
}

// commonPath returns the length of the path of the deepest common ancestor of a and b, which may be a or b itself. The root's path is
// empty.
func commonPath(a, b string) int {
	const stride = 128 // bytes per comparison; much faster than comparing byte by byte
	n, limit := 0, min(len(a), len(b))
	for n+stride <= limit && a[n:n+stride] == b[n:n+stride] {
		n += stride
	}
	for n < limit && a[n] == b[n] {
		n++
	}
	if (n == len(a) || a[n] == '/') && (n == len(b) || b[n] == '/') {
		return n
	}
	return max(strings.LastIndexByte(a[:n], '/'), 0)
}

// leave updates the cached position just before a node is removed.
func (t *Tree) leave(slot uint32) {
	if p := &t.last; slot == p.slot && slot != rootSlot {
		p.path = p.path[:strings.LastIndexByte(asString(p.path), '/')]
		p.slot = t.parent(slot)
	}
}

// Finder looks up a series of paths while the tree does not change. It resolves a parent only once for consecutive siblings. The zero
// value is ready for use.
type Finder struct {
	parent string // empty for the root
	slot   uint32
}

// Lookup is like Tree.LookupStringHinted. It retains path until the next call.
func (f *Finder) Lookup(t *Tree, path string, h Hint) (Node, bool) {
	if h != 0 || len(path) <= 1 || path[0] != '/' {
		return t.LookupStringHinted(path, h)
	}
	slash := len(f.parent)
	if !isChild(path, f.parent) {
		slash = strings.LastIndexByte(path, '/')
		ancestor, rest, _ := t.closeAncestor(f.parent, f.slot, path[:slash])
		parent := t.findBelow(ancestor, rest)
		if parent == none {
			return Node{}, false
		}
		f.parent, f.slot = path[:slash], parent
	}
	slot := t.findChild(f.slot, path[slash+1:])
	if slot == none {
		return Node{}, false
	}
	return Node{t, slot}, true
}
