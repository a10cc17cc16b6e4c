package subtree

import (
	"cmp"
	"slices"
)

// sortedBytes is the maximum amount of a subtree that is buffered for sorting.
const sortedBytes = 64 << 20

// sorter emits nodes ordered by name, so that two exports of the same nodes can be compared; servers return children in any order. A
// subtree larger than sortedBytes is emitted unsorted.
type sorter struct {
	next  func(*Node) error
	nodes []*Node
	bytes int
}

func (s *sorter) add(n *Node) error {
	if s.bytes > sortedBytes {
		return s.next(n)
	}
	s.nodes = append(s.nodes, n)
	if s.bytes += len(n.Data) + len(n.Path) + nodeBytes; s.bytes > sortedBytes {
		return s.flushAsIs()
	}
	return nil
}

// nodeBytes is the approximate memory use of a node, excluding its data and path.
const nodeBytes = 200

func (s *sorter) flushAsIs() error {
	for _, n := range s.nodes {
		if err := s.next(n); err != nil {
			return err
		}
	}
	s.nodes = nil
	return nil
}

func (s *sorter) flush() error {
	slices.SortFunc(s.nodes, func(a, b *Node) int { return ComparePaths(a.Path, b.Path) })
	return s.flushAsIs()
}

// ComparePaths orders a node before its descendants, and those before the node's next sibling.
func ComparePaths(a, b string) int {
	for i := range min(len(a), len(b)) {
		switch {
		case a[i] == b[i]:
		case a[i] == '/':
			return -1
		case b[i] == '/':
			return 1
		default:
			return cmp.Compare(a[i], b[i])
		}
	}
	return cmp.Compare(len(a), len(b))
}
