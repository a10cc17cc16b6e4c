package tree

import (
	"bytes"
	"hash/maphash"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// ChildQueue goes through the children of a node for a reader that releases the tree's lock in between. Unlike a Walker, it needs no help
// from the writer, but four bytes for each child. The zero value is at the start.
type ChildQueue struct {
	seed  maphash.Seed // identifies the tree that the slots belong to
	slots []uint32
}

// Next returns the next child of parent, or false at the end. Each child that exists from the first call to the last is returned once.
// If the whole tree has been replaced, the queue starts again.
func (q *ChildQueue) Next(parent Node) (Node, bool) {
	t := parent.t
	if q.seed != t.seed {
		*q = ChildQueue{t.seed, parent.childSlots()}
	}
	for len(q.slots) > 0 {
		slot := q.slots[0]
		q.slots = q.slots[1:]
		if t.nodes.inUse(slot) && t.parent(slot) == parent.slot {
			return Node{t, slot}, true
		}
	}
	return Node{}, false
}

func (n Node) childSlots() []uint32 {
	slots := make([]uint32, 0, n.NumChildren())
	for child := range n.Children {
		slots = append(slots, child.slot)
	}
	return slots
}

// Sorted yields the node and its descendants with their paths: parents first, and siblings by name. The tree must not change meanwhile.
func (n Node) Sorted(yield func(path string, n Node) bool) { n.sorted(n.Path(), yield) }

func (n Node) sorted(path string, yield func(string, Node) bool) bool {
	if !yield(path, n) {
		return false
	}
	slots := n.childSlots()
	slices.SortFunc(slots, func(a, b uint32) int { return bytes.Compare(Node{n.t, a}.Name(), Node{n.t, b}.Name()) })
	for _, slot := range slots {
		child := Node{n.t, slot}
		if !child.sorted(messages.JoinPath(path, string(child.Name())), yield) {
			return false
		}
	}
	return true
}
