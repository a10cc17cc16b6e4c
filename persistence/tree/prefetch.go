package tree

import (
	"encoding/binary"
	"strings"
)

// PrefetchGroup is the maximum number of paths per call to Prefetch. The data for that many paths fits in the L1 cache.
const PrefetchGroup = 32

const (
	// prefetchDepth is the maximum number of path components that Prefetch follows. The writer reaches deeper nodes from their cached
	// parents; see the type position.
	prefetchDepth = 8
	// prefetchNodes is the minimum tree size at which prefetching pays off. A smaller tree stays in the cache.
	prefetchNodes = 4096
	// prefetchEntry is the number of bytes to prefetch from an entry. The hardware prefetcher loads the rest during a sequential read.
	prefetchEntry = 192
	cacheLine     = 64
)

// Hint is the probable location of the node at a path. The zero value means no hint. A hint is verified before use, so an outdated hint
// or one for another path is harmless.
type Hint uint32

// Hints holds the hints for a group of paths, in the same order.
type Hints [PrefetchGroup]Hint

// Prefetch loads the nodes for the first min(n, PrefetchGroup) paths into the CPU cache, and returns their hints. In a large tree, a
// lookup spends most of its time on several consecutive cache misses. When several lookups advance in lockstep, the CPU can overlap
// their cache misses (Chen, Ailamaki, Gibbons, Mowry: "Improving Hash Join Performance through Prefetching", ICDE 2004). Prefetch only
// reads the tree, and accepts any string as a path.
func (t *Tree) Prefetch(n int, path func(i int) string) (hints Hints) {
	if n < 2 || t.nodes.live < prefetchNodes {
		return hints
	}
	// The parents are resolved first, and consecutive siblings share one lookup.
	var d descents
	var names [PrefetchGroup]string  // with the leading slash; empty for an invalid path
	var sharing [PrefetchGroup]uint8 // index of the path whose lookup finds the parent
	previous, first := "", 0
	n = min(n, PrefetchGroup)
	for i := range n {
		p := path(i)
		if len(p) <= 1 || p[0] != '/' {
			continue
		}
		if !isChild(p, previous) {
			if previous, first = p[:strings.LastIndexByte(p, '/')], i; previous != "" {
				d.add(i, previous, rootSlot)
			}
		}
		names[i], sharing[i] = p[len(previous):], uint8(first)
		if previous == "" {
			sharing[i] = topLevel
		}
	}
	var parents Hints
	t.descendAll(&d, prefetchDepth-1, &parents)
	for i, name := range names[:n] {
		switch {
		case name == "":
		case sharing[i] == topLevel:
			d.add(i, name, rootSlot)
		case parents[sharing[i]] != 0:
			d.add(i, name, uint32(parents[sharing[i]]))
		}
	}
	t.descendAll(&d, 1, &hints)
	return hints
}

// topLevel stands in place of an index for a path whose parent is the root.
const topLevel = PrefetchGroup

// isChild reports whether path is directly below parent. The root's path is empty.
func isChild(path, parent string) bool {
	n := len(parent)
	return len(path) > n && path[n] == '/' && path[:n] == parent && strings.IndexByte(path[n+1:], '/') < 0
}

// descendAll advances the lookups by at most depth components, and prefetches every node on the way, because verifying a hint reads
// them all. It leaves d empty.
func (t *Tree) descendAll(d *descents, depth int, hints *Hints) {
	for ; depth > 0 && d.n > 0; depth-- {
		t.aim(d)
		touchPlaces(d.home[:d.n])
		t.descend(d, hints)
		t.touchNodes(d.found[:d.ends])
	}
	d.n = 0
}

// LookupHinted is like Lookup, but faster if the hint is correct.
func (t *Tree) LookupHinted(path []byte, h Hint) (Node, bool) {
	return t.LookupStringHinted(asString(path), h)
}

// LookupStringHinted is like LookupHinted for a string.
func (t *Tree) LookupStringHinted(path string, h Hint) (Node, bool) {
	if t.isAt(path, h) {
		return Node{t, uint32(h)}, true
	}
	return t.LookupString(path)
}

// Expect sets the hint for the path of the transaction in the next Apply. Only the writer may call it.
func (t *Tree) Expect(h Hint) { t.expected = h }

// isAt reports whether the hint is the slot of the node at path, by comparing names from that slot up to the root.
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

// descents holds lookups that advance in lockstep. Only the first n elements of each array are in use.
type descents struct {
	n    int
	of   [PrefetchGroup]uint8  // index of the path
	rest [PrefetchGroup]string // remainder of the path, starting with a slash
	slot [PrefetchGroup]uint32 // slot of the node reached so far
	hash [PrefetchGroup]uint64 // hash of the next component
	home [PrefetchGroup]*place // index position at which the search for that component starts

	ends  int
	found [PrefetchGroup]*place // index entries of the nodes that the last step reached
}

// add starts the lookup for path number i, which continues with rest below slot.
func (d *descents) add(i int, rest string, slot uint32) {
	d.of[d.n], d.rest[d.n], d.slot[d.n] = uint8(i), rest, slot
	d.n++
}

// aim computes the index position of each path's next component. Most paths share a prefix with the previous one, so results are
// reused.
func (t *Tree) aim(d *descents) {
	before := ""
	for i, rest := range d.rest[:d.n] {
		end := strings.IndexByte(rest[1:], '/') + 1
		if end == 0 {
			end = len(rest)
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

// noPlace is the index position used for an empty segment. It is never modified.
var noPlace place

// descend advances each lookup by one component. It compares only hashes, because verifying the name would cost another cache miss.
func (t *Tree) descend(d *descents, hints *Hints) {
	further := 0
	d.ends = 0
	for i, p := range d.home[:d.n] {
		if p.ref1 != 0 && p.hash != uint32(d.hash[i]) {
			p = t.index.segment(d.hash[i]).firstWith(uint32(d.hash[i]))
		}
		if p.ref1 != 0 && (d.ends == 0 || d.found[d.ends-1] != p) {
			d.found[d.ends] = p
			d.ends++
		}
		switch {
		case p.ref1 == 0:
		case d.rest[i] == "":
			hints[d.of[i]] = Hint(p.slot)
		default:
			d.of[further], d.rest[further], d.slot[further] = d.of[i], d.rest[i], p.slot
			further++
		}
	}
	d.n = further
}

// firstWith returns the first index entry with the given hash, or an empty entry. The segment must not be empty.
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

// Go has no prefetch instruction, so the next two functions perform ordinary loads. The loads are independent, so the CPU can overlap
// them. The functions return a sum and are not inlined, to prevent the compiler from eliminating the loads.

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
		sum += uint32(nd.czxid) + uint32(nd.meta) // a node may span two cache lines
		entry := t.arena.bytes(p.ref1 - 1)
		for at := 0; at < min(len(entry), prefetchEntry); at += cacheLine {
			sum += uint32(entry[at])
		}
	}
	return sum
}
