package prep

import "maps"

// One request can enter several hundred thousand nodes into the overlay. The memory limit does not count that memory, so it must be
// freed afterward.

// maxKept is the number of items up to which the overlay keeps its memory for reuse.
const maxKept = 32 << 10

// emptied returns an empty slice, which reuses the memory of s unless that is large.
func emptied[T any](s []T) []T {
	if cap(s) > maxKept {
		return nil
	}
	return s[:0]
}

// shrink replaces the maps once most of a large overlay is gone, because deleting from a map frees no memory.
func (p *pending) shrink() {
	if p.peak > maxKept && len(p.nodes) < p.peak/16 {
		p.nodes, p.deleted, p.newChildren = compacted(p.nodes), compacted(p.deleted), compacted(p.newChildren)
		p.peak = len(p.nodes)
	}
}

// compacted is like maps.Clone, but the copy has only the capacity that its entries need.
func compacted[M ~map[string]V, V any](m M) M {
	if m == nil {
		return nil
	}
	small := make(M, len(m))
	maps.Copy(small, m)
	return small
}
