package tree

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree/order"
)

// cursors tracks the positions at which incremental readers will resume after the tree changes. Only the tree's single writer has
// cursors, so they need no lock. Without cursors, creating or deleting a node costs one nil check.
type cursors struct {
	walkers map[uint32]*Walker     // keyed by the node at which they resume; walkers at the same node form a linked list
	orders  map[uint32]*ChildOrder // keyed by the parent's slot
}

func (t *Tree) needCursors() *cursors {
	if t.cursors == nil {
		t.cursors = &cursors{walkers: map[uint32]*Walker{}, orders: map[uint32]*ChildOrder{}}
	}
	return t.cursors
}

// dropCursors sets t.cursors to nil if no cursor remains.
func (t *Tree) dropCursors() {
	if c := t.cursors; c != nil && len(c.walkers)+len(c.orders) == 0 {
		t.cursors = nil
	}
}

// nodeAdded is called after a node is added as its parent's last child.
func (c *cursors) nodeAdded(parent, slot uint32) {
	if o := c.orders[parent]; o != nil {
		o.nodeAdded(slot)
	}
}

// nodeRemoved is called just before a node without children is removed.
func (c *cursors) nodeRemoved(t *Tree, parent, slot uint32) {
	if o := c.orders[parent]; o != nil {
		o.nodeRemoved(slot)
	}
	if o := c.orders[slot]; o != nil {
		o.Close()
	}
	w := c.walkers[slot]
	delete(c.walkers, slot)
	for w != nil {
		next := w.other
		w.other = nil
		w.nodeRemoved()
		w.park()
		w = next
	}
	t.dropCursors()
}

// Walker visits a subtree in pre-order, in batches between which the tree may change. A node that exists from the first batch to the
// last is visited exactly once. A node that is created or deleted during the walk is visited at most once. Only the tree's writer may
// use a Walker, and it must call Close if it stops before the end.
type Walker struct {
	t     *Tree
	root  uint32
	at    uint32 // the node at which the walk resumes; none at the end
	left  bool   // the node in the at field and its descendants have been visited
	path  []byte // path of the parent of the node in the at field, without a trailing slash
	ends  []int  // offsets in path at which the ancestors' paths end
	stay  bool
	other *Walker
}

// NewWalker returns a walker for the subtree at path, or false if the node does not exist.
func (t *Tree) NewWalker(path string) (*Walker, bool) {
	slot := t.find(path)
	if slot == none {
		return nil, false
	}
	w := &Walker{t: t, root: slot, at: slot}
	if slot != rootSlot {
		w.path = append(w.path, messages.ParentPath(path)...)
		if len(w.path) == 1 {
			w.path = w.path[:0]
		}
	}
	w.park()
	return w, true
}

// Visit continues the walk until yield returns false or all nodes are visited, and reports whether more nodes may remain. The root's
// path is empty. The path is valid only during the call to yield.
func (w *Walker) Visit(yield func(path []byte, n Node) bool) (more bool) {
	if w.at == none {
		return false
	}
	w.unpark()
	defer w.park()
	for {
		for w.left {
			if w.at == w.root {
				w.at = none
				return false
			}
			w.forward()
		}
		n, parent := w.at, len(w.path)
		if n != rootSlot {
			w.path = append(append(w.path, '/'), w.t.arena.name(w.t.nodes.at(n).ref)...)
		}
		proceed := yield(w.path, Node{w.t, n})
		if w.stay {
			w.path, w.stay = w.path[:parent], false
			return true
		}
		if first := w.t.dirOf(w.t.nodes.at(n)).first; first != none && !w.left {
			w.ends = append(w.ends, parent)
			w.at = first
		} else {
			w.path, w.left = w.path[:parent], true
		}
		if !proceed {
			return true
		}
	}
}

// Skip may be called from yield to skip the descendants of the current node.
func (w *Walker) Skip() { w.left = true }

// Stay makes the next batch start with the current node again. It may be called from yield, which must then return false.
func (w *Walker) Stay() { w.stay = true }

// Close ends the walk.
func (w *Walker) Close() {
	if w.at != none {
		w.unpark()
		w.at = none
	}
}

// forward moves from a finished node to its next sibling, or to its parent if there is none.
func (w *Walker) forward() {
	if next := w.t.nodes.at(w.at).next; next != none {
		w.at, w.left = next, false
		return
	}
	w.at, w.left = w.t.parent(w.at), true
	last := len(w.ends) - 1
	w.path, w.ends = w.path[:w.ends[last]], w.ends[:last]
}

// nodeRemoved is called just before the node at which the walk resumes is removed.
func (w *Walker) nodeRemoved() {
	if w.at == w.root {
		w.at = none
		return
	}
	w.forward()
}

// park registers the walker's resume position with the tree.
func (w *Walker) park() {
	if w.at != none {
		c := w.t.needCursors()
		w.other, c.walkers[w.at] = c.walkers[w.at], w
	}
}

func (w *Walker) unpark() {
	c := w.t.cursors
	if c == nil { // another writer has taken over the tree
		return
	}
	if first := c.walkers[w.at]; first != w {
		for o := first; o != nil; o = o.other {
			if o.other == w {
				o.other = w.other
				break
			}
		}
	} else if w.other != nil {
		c.walkers[w.at] = w.other
	} else {
		delete(c.walkers, w.at)
	}
	w.other = nil
	w.t.dropCursors()
}

// HasCursors reports whether any Walker or ChildOrder is open.
func (t *Tree) HasCursors() bool { return t.cursors != nil }

// Walk visits every node in pre-order until yield returns false. The root's path is empty. The path is valid only during the call to
// yield. The tree must not change during the walk.
func (t *Tree) Walk(yield func(path []byte, n Node) bool) {
	path := make([]byte, 0, 256)
	ends := make([]int, 0, 32) // offsets in path at which the ancestors' paths end
	for s := uint32(rootSlot); yield(path, Node{t, s}); {
		if first := t.dirOf(t.nodes.at(s)).first; first != none {
			ends = append(ends, len(path))
			s = first
		} else {
			for s != rootSlot && t.nodes.at(s).next == none {
				s = t.parent(s)
				ends = ends[:len(ends)-1]
			}
			if s == rootSlot {
				return
			}
			s = t.nodes.at(s).next
		}
		path = append(append(path[:ends[len(ends)-1]], '/'), t.arena.name(t.nodes.at(s).ref)...)
	}
}

// ChildOrder holds the children of one node, sorted by name. It is built incrementally and then kept up to date. It copies the names,
// at about 40 bytes per child, because otherwise each comparison would have to load a node and its arena entry. Only the tree's writer
// may use a ChildOrder, and it must call Close.
type ChildOrder struct {
	t      *Tree
	parent uint32
	// The children from next to last were there when the build started, and have not been added to the list. At the end, next is none.
	next, last uint32
	got        int
	merged     bool // the list is sorted, so changes are applied to it directly
	done       bool
	list       order.Builder
	// The changes before the end of the merge are corrected last. A child that was created and deleted again is in neither list.
	created, deleted order.List
}

// OrderOf returns the existing ChildOrder of a node, or nil if there is none.
func (t *Tree) OrderOf(n Node) *ChildOrder {
	if t.cursors == nil {
		return nil
	}
	return t.cursors.orders[n.slot]
}

// OrderChildren starts sorting a node's children. The node must not have a ChildOrder yet.
func (t *Tree) OrderChildren(n Node) *ChildOrder {
	o := &ChildOrder{t: t, parent: n.slot, next: n.dir().first, last: n.dir().last}
	t.needCursors().orders[n.slot] = o
	return o
}

// Close discards the order.
func (o *ChildOrder) Close() {
	if c := o.t.cursors; c != nil && c.orders[o.parent] == o {
		delete(c.orders, o.parent)
		o.t.dropCursors()
	}
	o.list, o.created, o.deleted, o.done = order.Builder{}, order.List{}, order.List{}, true
}

// stepBytes is the number of bytes of a name that one step of a build copies and compares.
const stepBytes = 256

// Build performs up to the given number of short steps and reports whether more remain. A complete build takes at most three steps per
// child, but a step for a long name counts once more for every stepBytes bytes.
//
// The build ends however fast the children change, because no change adds work to the phase that is in progress.
func (o *ChildOrder) Build(steps int) (more bool) {
	for ; steps > 0 && !o.done; steps-- {
		switch {
		case o.next != none:
			name := o.name(o.next)
			o.list.Add(name, o.next)
			steps -= len(name) / stepBytes
			o.got++
			o.advance()
		case !o.merged:
			o.merged = !o.list.Merge()
			steps -= o.list.MergedBytes() / stepBytes
		case o.deleted.Len() > 0:
			steps -= o.correctFirst(&o.deleted) / stepBytes
		case o.created.Len() > 0:
			steps -= o.correctFirst(&o.created) / stepBytes
		default:
			o.done = true
		}
	}
	return !o.done
}

func (o *ChildOrder) advance() {
	if o.next == o.last {
		o.next = none
	} else {
		o.next = o.t.nodes.at(o.next).next
	}
}

// correctFirst removes the first of the changed names, corrects it and returns its length.
func (o *ChildOrder) correctFirst(changed *order.List) int {
	var first string
	changed.From(0, func(name []byte, _ uint32) bool {
		first = string(name)
		return false
	})
	changed.Remove(first)
	o.correct(first)
	return len(first)
}

// correct updates the list to match the tree for one name, whether that child was created, deleted or both.
func (o *ChildOrder) correct(name string) {
	o.list.Remove(name)
	if slot := o.t.findChild(o.parent, name); slot != none {
		o.list.Insert(name, slot)
	}
}

// Len returns the number of children that have been sorted so far. During the build, this number indicates the progress.
func (o *ChildOrder) Len() int {
	if o.done {
		return o.list.Len()
	}
	return (o.got + o.list.Len()) / 2
}

// Before returns the number of names that sort before name.
func (o *ChildOrder) Before(name string) int { return o.list.Before(name) }

// From iterates over the children in sorted order, starting at index first. The tree must not change during the iteration.
func (o *ChildOrder) From(first int, yield func(name []byte, child Node) bool) {
	o.list.From(first, func(name []byte, slot uint32) bool { return yield(name, Node{o.t, slot}) })
}

func (o *ChildOrder) name(slot uint32) string {
	return asString(o.t.arena.name(o.t.nodes.at(slot).ref))
}

func (o *ChildOrder) nodeAdded(slot uint32) {
	switch name := o.name(slot); {
	case o.done:
		o.list.Insert(name, slot)
	case o.merged:
		o.correct(name)
	default:
		o.created.Insert(name, slot)
	}
}

// nodeRemoved is called just before a child is removed from the tree.
func (o *ChildOrder) nodeRemoved(slot uint32) {
	switch name := o.name(slot); {
	case slot == o.next:
		o.advance()
	case slot == o.last && o.next != none:
		o.last = o.t.nodes.at(slot).prev
	case o.merged:
		o.list.Remove(name)
	case !o.created.Remove(name):
		o.deleted.Insert(name, slot)
	}
}
