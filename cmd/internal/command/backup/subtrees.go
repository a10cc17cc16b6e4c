package backup

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// subtree summarizes a node and all its descendants.
type subtree struct {
	Path  string `json:"path"`
	Nodes int    `json:"nodes"`
	Bytes int64  `json:"data_bytes"` // total size of names and data
}

const (
	subtreesShown = 10
	// If a child's subtree holds more than this share of its parent's bytes, the child is listed instead of the parent.
	dominantChildShare = 0.9
)

// largest returns the largest subtrees that have children, in descending order of size.
func largest(t *tree.Tree) []subtree {
	var list []subtree
	var measure func(n tree.Node, name int) subtree
	measure = func(n tree.Node, name int) subtree {
		sum, most := subtree{Nodes: 1, Bytes: int64(name + n.DataLength())}, int64(0)
		for child := range n.Children {
			s := measure(child, child.NameLength())
			sum.Nodes, sum.Bytes = sum.Nodes+s.Nodes, sum.Bytes+s.Bytes
			if child.NumChildren() > 0 {
				most = max(most, s.Bytes)
			}
		}
		if n.NumChildren() == 0 || float64(most) > dominantChildShare*float64(sum.Bytes) {
			return sum
		}
		if len(list) == subtreesShown && sum.Bytes <= list[subtreesShown-1].Bytes {
			return sum
		}
		if path := n.Path(); path != messages.RootPath {
			found := subtree{path, sum.Nodes, sum.Bytes}
			at, _ := slices.BinarySearchFunc(list, found, func(a, b subtree) int {
				return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Path, b.Path))
			})
			list = slices.Insert(list, at, found)
			list = list[:min(len(list), subtreesShown)]
		}
		return sum
	}
	root, _ := t.LookupString(messages.RootPath)
	measure(root, 0)
	return list
}
