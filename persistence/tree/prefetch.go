package tree

import "encoding/binary"

// PrefetchGroup is how many paths Prefetch takes at most. What it fetches for them fits into the processor's first cache.
const PrefetchGroup = 32

const (
	// prefetchDepth is how many components of a path are followed. The writer reaches deep nodes from their parents, see position.
	prefetchDepth = 8
	// prefetchNodes is the size of a tree from which it pays; a smaller one stays in the cache.
	prefetchNodes = 4096
	// prefetchEntry is how much of an entry is fetched, in bytes. The processor fetches the rest by itself when it sees it being read.
	prefetchEntry = 192
	cacheLine     = 64
)

// Hint is where the node of a path probably is; the zero value is none. It is checked before it is used, so one that is outdated, or
// that of another path, does no harm.
type Hint uint32

// Hints are those of a group of paths, in their order.
type Hints [PrefetchGroup]Hint

// Prefetch brings the nodes of the first PrefetchGroup of n paths into the processor's cache, and tells where they are. In a large tree a
// lookup mostly waits for memory, several times in a row; lookups that take each step together wait once for all (Chen, Ailamaki, Gibbons,
// Mowry: "Improving Hash Join Performance through Prefetching", ICDE 2004). It only reads the tree, and takes any string for a path.
func (t *Tree) Prefetch(n int, path func(i int) string) (hints Hints) {
	if n < 2 || t.nodes.live < prefetchNodes {
		return hints
	}
	var d descents
	for i := range min(n, PrefetchGroup) {
		if p := path(i); len(p) > 1 && p[0] == '/' {
			d.of[d.n], d.rest[d.n], d.slot[d.n] = uint8(i), p, rootSlot
			d.n++
		}
	}
	for depth := 0; depth < prefetchDepth && d.n > 0; depth++ {
		t.aim(&d)
		touchPlaces(d.home[:d.n])
		t.descend(&d, &hints)
	}
	t.touchNodes(d.found[:d.ends])
	return hints
}

// LookupHinted is Lookup, and quicker with the right hint.
func (t *Tree) LookupHinted(path []byte, h Hint) (Node, bool) {
	return t.LookupStringHinted(text(path), h)
}

// LookupStringHinted is LookupHinted for a string.
func (t *Tree) LookupStringHinted(path string, h Hint) (Node, bool) {
	if t.isAt(path, h) {
		return Node{t, uint32(h)}, true
	}
	return t.LookupString(path)
}

// Expect gives the next Apply the hint for its transaction's path. Only the writer may call it.
func (t *Tree) Expect(h Hint) { t.expected = h }

// isAt tells whether the hint is the slot of the path's node, by the names from there up to the root.
func (t *Tree) isAt(path string, h Hint) bool {
	slot := uint32(h)
	if slot == rootSlot || !t.nodes.inUse(slot) {
		return false
	}
	for slot != rootSlot {
		entry := t.arena.bytes(t.nodes.at(slot).ref)
		name := entryName(entry)
		slash := len(path) - len(name) - 1
		if slash < 0 || path[slash] != '/' || path[slash+1:] != string(name) {
			return false
		}
		path, slot = path[:slash], binary.LittleEndian.Uint32(entry)
	}
	return path == ""
}

// descents are lookups that take each step together. The first n of each list count.
type descents struct {
	n    int
	of   [PrefetchGroup]uint8  // the number of its path
	rest [PrefetchGroup]string // of that path; it begins with a slash
	slot [PrefetchGroup]uint32 // of the node that it has come to
	hash [PrefetchGroup]uint64 // of the next component …
	home [PrefetchGroup]*place // … and where the search for that begins

	ends  int
	found [PrefetchGroup]*place // of the nodes that paths have ended at
}

// aim works out where the next component of each path is in the index. Most paths begin as the one before.
func (t *Tree) aim(d *descents) {
	before := ""
	for i, rest := range d.rest[:d.n] {
		end := 1
		for end < len(rest) && rest[end] != '/' {
			end++
		}
		name := rest[1:end]
		d.rest[i] = rest[end:]
		if i > 0 && d.slot[i] == d.slot[i-1] && name == before {
			d.hash[i], d.home[i] = d.hash[i-1], d.home[i-1]
			continue
		}
		before, d.hash[i], d.home[i] = name, t.hash(d.slot[i], name), &noPlace
		if s := t.index.segment(d.hash[i]); len(s.places) > 0 {
			d.home[i] = &s.places[s.home(uint32(d.hash[i]))]
		}
	}
}

// noPlace stands for the places of an empty segment. Nobody changes it.
var noPlace place

// descend takes a step with each. It trusts the hash, as the entry that could prove it is another wait.
func (t *Tree) descend(d *descents, hints *Hints) {
	further := 0
	for i, p := range d.home[:d.n] {
		if p.ref1 != 0 && p.hash != uint32(d.hash[i]) {
			p = t.index.segment(d.hash[i]).firstWith(uint32(d.hash[i]))
		}
		switch {
		case p.ref1 == 0:
		case d.rest[i] == "":
			hints[d.of[i]], d.found[d.ends] = Hint(p.slot), p
			d.ends++
		default:
			d.of[further], d.rest[further], d.slot[further] = d.of[i], d.rest[i], p.slot
			further++
		}
	}
	d.n = further
}

// firstWith is the first place with that hash, or an empty one. The segment must have places.
func (s *indexSegment) firstWith(hash uint32) *place {
	for i := s.home(hash); ; {
		if p := &s.places[i]; p.ref1 == 0 || p.hash == hash {
			return p
		}
		if i++; i == len(s.places) {
			i = 0
		}
	}
}

// Go has no instruction for a prefetch, so the next two functions load. No load depends on another, which lets the processor wait for
// many at once. They return a sum and aren't inlined, or the compiler would leave the loads out.

//go:noinline
func touchPlaces(places []*place) (sum uint32) {
	for _, p := range places {
		sum += p.hash
	}
	return sum
}

//go:noinline
func (t *Tree) touchNodes(found []*place) (sum uint32) {
	for _, p := range found {
		nd := t.nodes.at(p.slot)
		sum += uint32(nd.czxid) + uint32(nd.meta) // a node may lie in two lines
		entry := t.arena.bytes(p.ref1 - 1)
		for at := 0; at < min(len(entry), prefetchEntry); at += cacheLine {
			sum += uint32(entry[at])
		}
	}
	return sum
}
