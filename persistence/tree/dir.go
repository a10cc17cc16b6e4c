package tree

// dirFor returns the node's dir (the record for a node that has had a child), and allocates a dir if the node has none.
func (t *Tree) dirFor(slot uint32) *dir {
	nd := t.nodes.at(slot)
	if nd.dir() == none {
		t.addDir(nd)
		if slot != rootSlot && nd.ref != noRef { // otherwise the node's record is not loaded yet, and the dir is linked when the record is loaded
			t.linkDir(t.parent(slot), nd.dir())
		}
	}
	return t.dirs.at(nd.dir())
}

// addDir allocates a dir for a node without linking it.
func (t *Tree) addDir(nd *node) {
	i := allocItem(&t.dirs)
	d := t.dirs.at(i)
	*d = newDir(nd.czxid)
	d.meta = nd.meta
	nd.meta = hasDir | meta(i)
}

// linkDir adds a child's dir to the list under its parent's dir. The parent always has a dir, because it has at least this child.
func (t *Tree) linkDir(parent, i uint32) {
	up := t.nodes.at(parent).dir()
	above, d := t.dirs.at(up), t.dirs.at(i)
	d.up, d.next, d.prev = up, above.firstDir, none
	if d.next != none {
		t.dirs.at(d.next).prev = i
	}
	above.firstDir = i
}

// dropDir unlinks and frees the dir of a node that is being removed.
func (t *Tree) dropDir(i uint32) {
	d := t.dirs.at(i)
	if d.prev == none {
		t.dirs.at(d.up).firstDir = d.next
	} else {
		t.dirs.at(d.prev).next = d.next
	}
	if d.next != none {
		t.dirs.at(d.next).prev = d.prev
	}
	freeItem(&t.dirs, i)
}

// Descendants returns the number of nodes below path, for getAllChildrenNumber. It visits only nodes that have had a child, not the
// leaves.
func (t *Tree) Descendants(path []byte) (int, bool) {
	n, ok := t.Lookup(path)
	if !ok {
		return 0, false
	}
	count := 0
	for some := range n.DescendantCounts {
		count += some
	}
	return count, true
}

// DescendantCounts yields numbers whose sum is the number of the node's descendants, each after little work. The subtree must not change
// during the iteration.
func (n Node) DescendantCounts(yield func(int) bool) {
	if n.slot == rootSlot {
		yield(n.t.nodes.live - 1)
		return
	}
	top := n.node().dir()
	for i := top; i != none && yield(int(n.t.dirs.at(i).count)); {
		d := n.t.dirs.at(i)
		if d.firstDir != none {
			i = d.firstDir
			continue
		}
		for i != top && d.next == none {
			i = d.up
			d = n.t.dirs.at(i)
		}
		if i == top {
			return
		}
		i = d.next
	}
}
