package tree

import (
	"maps"
	"slices"
)

// alias makes v a read-only view of t. The view shares t's memory, and is valid until t changes, or permanently after t.unalias.
func (t *Tree) alias(v *Tree) {
	v.zxid, v.digest, v.digests, v.size, v.seed = t.zxid, t.digest, t.digests, t.size, t.seed
	v.nodes, v.dirs, v.extras, v.arena, v.index, v.acls = t.nodes, t.dirs, t.extras, t.arena, t.index, t.acls
	v.sessions, v.ephemerals, v.ephCount, v.sweepable = t.sessions, t.ephemerals, t.ephCount, t.sweepable
	v.quotas, v.far, v.outliers, v.extension = t.quotas, t.far, t.outliers, t.extension
	v.arena.t, v.arena.spare = v, nil
}

// unalias replaces all memory that t shares with its views, and that a write may change, by a copy. Slots stay the same, so snapshots and
// cursors are not affected.
func (t *Tree) unalias() {
	unaliasSlab(&t.nodes)
	unaliasSlab(&t.dirs)
	unaliasSlab(&t.extras)
	t.arena.unalias()
	for i := range t.index.segments {
		t.index.segments[i].places = cloneWithRoom(t.index.segments[i].places)
	}
	t.digests.ring = cloneWithRoom(t.digests.ring)
	t.acls.entries, t.acls.byHash, t.acls.vacant = slices.Clone(t.acls.entries), maps.Clone(t.acls.byHash), slices.Clone(t.acls.vacant)
	s := &t.sessions
	s.records, s.byID, s.vacant = slices.Clone(s.records), maps.Clone(s.byID), slices.Clone(s.vacant)
	t.ephemerals = maps.Clone(t.ephemerals)
	for id, list := range t.ephemerals { // each entry is independent, so map order does not matter
		t.ephemerals[id] = new(*list)
	}
	t.quotas.roots = maps.Clone(t.quotas.roots)
	for root, q := range t.quotas.roots { // each entry is independent, so map order does not matter
		t.quotas.roots[root] = new(*q)
	}
	t.far.all, t.far.places = slices.Clone(t.far.all), maps.Clone(t.far.places)
	o := &t.outliers
	o.values, o.lists, o.counts = maps.Clone(o.values), maps.Clone(o.lists), maps.Clone(o.counts)
	t.tombstones = t.tombstones.clone()
}

// copySize estimates the number of bytes that unalias copies.
func (t *Tree) copySize() int64 { return t.MemorySize() - t.arena.own.memory }

func unaliasSlab[T any](s *slab[T]) {
	s.items, s.meta, s.open = slices.Clone(s.items), slices.Clone(s.meta), slices.Clone(s.open)
	for i, chunk := range s.items {
		if chunk != nil {
			s.items[i] = new(*chunk)
		}
	}
}

// unalias does not copy the large entries. It marks them as lent, so that their bytes never change again.
func (a *arena) unalias() {
	a.blocks, a.vacant = slices.Clone(a.blocks), slices.Clone(a.vacant)
	for i := range a.blocks {
		a.blocks[i].buf = cloneWithRoom(a.blocks[i].buf)
	}
	own := &a.own
	own.entries, own.lent, own.vacant = slices.Clone(own.entries), slices.Clone(own.lent), slices.Clone(own.vacant)
	for _, lent := range own.lent {
		if lent != nil {
			lent.Store(true)
		}
	}
}

// cloneWithRoom is like slices.Clone, but keeps the capacity.
func cloneWithRoom[T any](s []T) []T {
	if s == nil {
		return nil
	}
	return append(make([]T, 0, cap(s)), s...)
}
