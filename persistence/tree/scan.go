package tree

import "github.com/troupekeeper/troupe/messages"

// scanSteps limits the work of one call of Scan.Next.
const scanSteps = 4096

// Scan visits the nodes that a subtree had when the scan started, parents first, in short steps between which the tree may change. A node
// is visited in its current state, and not at all if it has been deleted by then.
//
// Unlike a Walker, a Scan leaves no trace in the tree, so any reader may use it. In return it examines every node of the tree, and needs
// one byte for each.
type Scan struct {
	zxid  messages.Zxid
	root  uint32
	next  uint32
	stack []uint32   // a node and those of its ancestors that are not marked yet
	marks []scanMark // by slot
}

type scanMark uint8

const (
	unmarked scanMark = iota
	markedInside
	markedOutside
)

// NewScan starts a scan of the subtree at path, which need not exist.
func (t *Tree) NewScan(path string) *Scan {
	s := &Scan{zxid: t.zxid, root: t.find(path)}
	if s.root != none {
		s.marks = make([]scanMark, t.nodes.size())
	}
	return s
}

// Next continues the scan for a short time or until yield returns false, and reports whether more nodes may remain. t must be the tree
// on which the scan started, or a view of it.
func (s *Scan) Next(t *Tree, yield func(Node) bool) (more bool) {
	for range scanSteps {
		if len(s.stack) == 0 {
			if int(s.next) == len(s.marks) {
				return false
			}
			s.stack, s.next = append(s.stack, s.next), s.next+1
		}
		slot, mark := s.stack[len(s.stack)-1], markedOutside
		switch {
		case s.marks[slot] != unmarked:
			s.stack = s.stack[:len(s.stack)-1]
			continue
		case !t.nodes.inUse(slot) || t.nodes.at(slot).czxid > s.zxid:
		case slot == s.root:
			mark = markedInside
		case slot != rootSlot:
			mark = s.marks[t.parent(slot)]
		}
		s.marks[slot] = mark
		if mark == unmarked {
			s.stack = append(s.stack, t.parent(slot))
		} else if mark == markedInside && !yield(Node{t, slot}) {
			break
		}
	}
	return true
}
