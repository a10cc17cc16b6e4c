package prep

import (
	"iter"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// newChildren maps a parent's path to the paths of its children whose creation is still in the overlay. Only recursive removals need it,
// so it is nil on a server that does not accept them.
type newChildren map[string]map[string]struct{}

// update adds a node to the index or removes it, according to the node's new record.
func (c newChildren) update(path string, r *record) {
	if c == nil {
		return
	}
	parent := messages.ParentPath(path)
	siblings := c[parent]
	switch {
	case r.isNew && siblings == nil:
		c[parent] = map[string]struct{}{path: {}}
	case r.isNew:
		siblings[path] = struct{}{}
	case siblings != nil:
		if delete(siblings, path); len(siblings) == 0 {
			delete(c, parent)
		}
	}
}

// children yields the paths of the `count` children that a node has once all proposals are applied. The order is deterministic.
func (p *pending) children(path string, count int) iter.Seq[string] {
	return func(yield func(string) bool) {
		if count == 0 {
			return
		}
		for _, child := range slices.Sorted(maps.Keys(p.newChildren[path])) {
			if !yield(child) {
				return
			}
		}
		left := count - len(p.newChildren[path])
		stored, ok := p.tree.LookupString(path)
		if !ok || left == 0 {
			return
		}
		for n := range stored.Children {
			child := messages.JoinPath(path, string(n.Name()))
			if r, changed := p.nodes[child]; changed && (!r.exists || r.isNew) {
				continue
			}
			if left--; !yield(child) || left == 0 {
				return
			}
		}
	}
}
