package tree

import (
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// position is the parent of the node that the writer looked for last. The next transaction is often about a sibling, a child or the
// parent of that node, and then its path needn't be walked from the root: a chain of nodes costs what its paths have bytes, not a lookup
// for each of their components.
//
// A node keeps its path for life and can't go before what is below it, so only the end of the parent itself makes a position wrong.
type position struct {
	path []byte // its own copy; empty for the root
	slot uint32
}

// seek is find for the writer alone: it changes the tree's position.
func (t *Tree) seek(path string) uint32 {
	if len(path) <= 1 || path[0] != '/' {
		return t.find(path)
	}
	if t.isAt(path, t.expected) {
		return uint32(t.expected)
	}
	parent := t.seekParent(path)
	if parent == none {
		return none
	}
	return t.findChild(parent, messages.BaseName(path))
}

// seekParent finds the parent of a path that begins with a slash.
func (t *Tree) seekParent(path string) uint32 {
	p := &t.last
	parent := path[:strings.LastIndexByte(path, '/')]
	if parent == text(p.path) {
		return p.slot
	}
	slot := t.findNear(p, parent)
	if slot != none {
		p.path, p.slot = append(p.path[:0], parent...), slot
	}
	return slot
}

// findNear finds a path from a position or from the root, whichever is fewer steps away.
func (t *Tree) findNear(p *position, path string) uint32 {
	common := commonPath(path, text(p.path))
	up := strings.Count(text(p.path[common:]), "/")
	if up > strings.Count(path[:common], "/") {
		return t.findBelow(rootSlot, path)
	}
	slot := p.slot
	for ; up > 0; up-- {
		slot = t.parent(slot)
	}
	return t.findBelow(slot, path[common:])
}

// commonPath is the length of the longest path that is an ancestor of both, or one of them. The root's path is empty.
func commonPath(a, b string) int {
	const stride = 128 // compared at once, which is much faster than byte by byte
	n, most := 0, min(len(a), len(b))
	for n+stride <= most && a[n:n+stride] == b[n:n+stride] {
		n += stride
	}
	for n < most && a[n] == b[n] {
		n++
	}
	if (n == len(a) || a[n] == '/') && (n == len(b) || b[n] == '/') {
		return n
	}
	return max(strings.LastIndexByte(a[:n], '/'), 0)
}

// leave is called before a node is taken out.
func (t *Tree) leave(slot uint32) {
	if p := &t.last; slot == p.slot && slot != rootSlot {
		p.path, p.slot = p.path[:strings.LastIndexByte(text(p.path), '/')], t.parent(slot)
	}
}
