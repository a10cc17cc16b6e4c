package tree

import (
	"cmp"
	"math"
	"slices"
)

// The limits of ZooKeeper's clients, and the levels from which the tree tracks a node as an outlier.
const (
	// ClientReplyLimit is the size in bytes of the largest reply that the Java client accepts by default (jute.maxbuffer).
	ClientReplyLimit = 1<<20 - 1
	// LargeReply is the size in bytes from which a value or a list of children approaches ClientReplyLimit.
	LargeReply = 3 << 18
	// HighCreates is the count of creates from which sequence numbers approach 2³¹.
	HighCreates = 3 << 29
)

const (
	// ReplyOverhead is the number of bytes that a reply to getData or getChildren2 adds to the value or the names: a header, a length and a
	// Stat.
	ReplyOverhead = 16 + 4 + 68
	// nameOverhead is the number of bytes that precede each name in a list of children.
	nameOverhead = 4
)

// outliers indexes the few nodes that approach a limit, so that finding them needs no walk. The functions that add, change and remove
// nodes maintain it, including those of the loaders. An ordinary node has no entry.
type outliers struct {
	values map[uint32]struct{}  // by slot
	lists  map[uint32]int64     // by slot; the value is the number of times that dir.listBytes has overflowed
	counts map[uint32]highCount // by the index of the dir
}

type highCount struct {
	slot   uint32
	excess int64 // the part of the count that dir.creates cannot hold
}

func newOutliers() outliers {
	return outliers{values: map[uint32]struct{}{}, lists: map[uint32]int64{}, counts: map[uint32]highCount{}}
}

// trackValue records the new size of a node's value.
func (o *outliers) trackValue(slot uint32, size int) {
	if size >= LargeReply {
		o.values[slot] = struct{}{}
	} else if len(o.values) > 0 {
		delete(o.values, slot)
	}
}

// trackList adds a positive or negative number of bytes to the list of children of the node whose dir is d.
func (o *outliers) trackList(slot uint32, d *dir, bytes int) {
	const long = LargeReply - ReplyOverhead
	before := int64(d.listBytes)
	after := before + int64(bytes)
	d.listBytes = uint32(after)
	if after>>32 == 0 && (before >= long) == (after >= long) {
		return
	}
	if overflows := o.lists[slot] + after>>32; overflows > 0 || d.listBytes >= long {
		o.lists[slot] = overflows
	} else {
		delete(o.lists, slot)
	}
}

// isHigh reports whether a count of creates has an entry among the outliers. That includes a count that ZooKeeper 3.4 let wrap.
func isHigh(creates int32) bool { return uint32(creates) >= HighCreates }

// createsOf returns the complete count of creates of a node whose dir is d.
func (t *Tree) createsOf(nd *node, d *dir) int64 {
	if d.creates < math.MaxInt32 {
		return int64(d.creates)
	}
	return math.MaxInt32 + t.outliers.counts[nd.dir()].excess
}

// setCreates sets the count of creates of a node that has a dir.
func (t *Tree) setCreates(slot uint32, count int64) {
	i := t.nodes.at(slot).dir()
	d := t.dirs.at(i)
	creates := int32(min(count, math.MaxInt32))
	if isHigh(creates) {
		t.outliers.counts[i] = highCount{slot, count - int64(creates)}
	} else if isHigh(d.creates) {
		delete(t.outliers.counts, i)
	}
	d.creates = creates
}

// HasExcessCreates reports whether a node or a tombstone has a count of creates above 2³¹-1.
func (t *Tree) HasExcessCreates() bool {
	for _, c := range t.outliers.counts {
		if c.excess != 0 {
			return true
		}
	}
	for _, c := range t.tombstones.large {
		if c.Creates > math.MaxInt32 {
			return true
		}
	}
	return false
}

// ListReplySize returns the size in bytes of the reply to getChildren2 for the node.
func (n Node) ListReplySize() int64 {
	return ReplyOverhead + n.t.outliers.lists[n.slot]<<32 + int64(n.dir().listBytes)
}

// An Outlier is a node that approaches or exceeds a limit of ZooKeeper's clients. Like its Node, it is valid until the next Apply.
type Outlier struct {
	Node Node
	Size int64
}

// LargeValues returns the nodes whose value has at least LargeReply bytes, largest first. Size is the length of the value.
func (t *Tree) LargeValues() []Outlier {
	list := make([]Outlier, 0, len(t.outliers.values))
	for slot := range t.outliers.values {
		n := Node{t, slot}
		list = append(list, Outlier{n, int64(n.DataLength())})
	}
	return largestFirst(list)
}

// HasLongLists reports whether LongLists would return a node.
func (t *Tree) HasLongLists() bool { return len(t.outliers.lists) > 0 }

// LongLists returns the nodes whose ListReplySize is at least LargeReply, largest first. Size is that size.
func (t *Tree) LongLists() []Outlier {
	list := make([]Outlier, 0, len(t.outliers.lists))
	for slot := range t.outliers.lists {
		n := Node{t, slot}
		list = append(list, Outlier{n, n.ListReplySize()})
	}
	return largestFirst(list)
}

// HighCounts returns the nodes whose count of creates is at least HighCreates, highest first, followed by those whose count has wrapped
// to a negative number. Size is the count.
func (t *Tree) HighCounts() []Outlier {
	list := make([]Outlier, 0, len(t.outliers.counts))
	for _, c := range t.outliers.counts {
		n := Node{t, c.slot}
		list = append(list, Outlier{n, n.Creates()})
	}
	return largestFirst(list)
}

func largestFirst(list []Outlier) []Outlier {
	slices.SortFunc(list, func(a, b Outlier) int {
		return cmp.Or(cmp.Compare(b.Size, a.Size), cmp.Compare(a.Node.Czxid(), b.Node.Czxid()), cmp.Compare(a.Node.slot, b.Node.slot))
	})
	return list
}
