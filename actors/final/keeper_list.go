package final

import (
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/internal/replyvalues"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// listing is one of Keeper's listings. It visits its nodes twice: first to check permissions and to measure the reply, and then to encode
// it. A listing that fails therefore uses no memory.
type listing struct {
	*reading
	op        messages.OpCode
	q         *jute.ListRequest
	parent    entry
	maxNames  int
	protected bool // the result shows more of a child than its name, so it needs READ on each child

	sortedName []byte // the name of the current node if it comes from a sorted order, and otherwise nil

	found     int
	nameBytes int // of the encoded names
	dataBytes int // of the encoded values
	copied    int // the part of dataBytes that is copied into the reply
	truncated bool
}

// selection iterates over the nodes that a listing returns. A node's name in the reply is dir followed by its own name.
type selection = iter.Seq2[string, entry]

func newListing(op messages.OpCode, q *jute.ListRequest, parent entry) listing {
	l := listing{op: op, q: q, parent: parent, maxNames: math.MaxInt}
	if q.Limit > 0 || op == messages.OpListRecursive {
		l.maxNames = int(min(q.Limit, math.MaxInt32))
	}
	l.protected = op == messages.OpFilteredListWithStats || q.Filter != jute.ListAll || q.WithStat || q.WithData
	return l
}

// list appends the result of any operation that lists children.
func (s *reading) list(op messages.OpCode, q *jute.ListRequest, parent entry) messages.ErrCode {
	l := newListing(op, q, parent)
	l.reading = s
	if s.work <= 0 {
		return s.refuse(errTooManyVisits)
	}
	var code messages.ErrCode
	if l.isPlain() {
		code = l.appendShared()
	} else {
		code = l.appendSelected()
	}
	if code == messages.ErrOK && op == messages.OpListWithOptions {
		s.c.pending.Frames = jute.AppendBool(s.c.pending.Frames, l.truncated)
	}
	return code
}

func (l *listing) recursive() bool { return l.q.Recursive || l.op == messages.OpListRecursive }

// hasDetails reports whether the reply has the vectors of Stats and values, even if they are empty.
func (l *listing) hasDetails() bool {
	return l.op == messages.OpFilteredListWithStats || l.op == messages.OpListWithOptions
}

// isPlain reports whether the names are those that a getChildren returns.
func (l *listing) isPlain() bool {
	return l.parent.stored() && !l.protected && !l.recursive() && !l.q.Shuffle && l.q.Version != jute.ListOrdered &&
		l.maxNames >= l.parent.numChildren()
}

// appendShared appends the encoded list that all clients share. Outside a multiRead only the size of a frame limits it, as for getChildren.
func (l *listing) appendShared() messages.ErrCode {
	list, encoded := l.reader.childList(l.c, l.parent.Node)
	if encoded {
		l.work -= l.parent.numChildren() * visitWork
		l.paced = l.work // childList has paced itself
	}
	if l.r.Op != messages.OpMultiRead {
		l.limit = maxSharedReply
	}
	if !l.fits(len(list)) {
		return l.tooLarge()
	}
	l.reader.appendChildList(l.c, l.q.Path, l.parent.Node, list)
	if l.op != messages.OpGetChildren {
		l.appendStat(l.parent)
	}
	if l.hasDetails() {
		l.c.pending.Frames = jute.AppendInt(jute.AppendInt(l.c.pending.Frames, 0), 0)
	}
	return messages.ErrOK
}

func (l *listing) appendSelected() messages.ErrCode {
	if known := l.q.Filter == jute.ListAll && l.q.StartAfter == "" && !l.recursive(); known &&
		!l.fits(min(l.maxNames, l.parent.numChildren())*(4+1+l.statBytes())) {
		return l.tooLarge() // without visiting a child
	}
	var nodes selection
	switch {
	case l.recursive():
		nodes = l.descendants
	case l.q.Version == jute.ListOrdered:
		nodes = l.ordered()
	default:
		nodes = l.matching(l.parent.children)
	}
	if l.q.Shuffle {
		nodes = l.shuffled(nodes)
	}
	if code := l.measure(nodes); code != messages.ErrOK {
		return code
	}
	left := l.work
	l.work, l.paced = math.MaxInt, math.MaxInt // the second visit must reach the same nodes
	l.encode(nodes)
	l.work, l.paced = left, left
	count(&l.reader.nsReads, l.q.Path, l.size())
	return messages.ErrOK
}

// visit charges for one node and reports whether the budget allows it.
func (l *listing) visit() bool {
	l.work -= visitWork
	l.pace(0)
	return l.work > 0
}

// nameOf returns the name of the current node. In sorted order, reading it from the tree would cost two cache misses.
func (l *listing) nameOf(e entry) []byte {
	if l.sortedName != nil {
		return l.sortedName
	}
	return e.name()
}

// denied reports whether the listing must fail if it reaches this node.
func (l *listing) denied(e entry) bool { return l.protected && !l.maySee(e) }

func (l *listing) passesFilter(e entry) bool {
	return l.q.Filter == jute.ListAll || e.ephemeral() == (l.q.Filter == jute.ListEphemeral)
}

// matching selects the children that pass the filter. It also selects those that are denied, so that the result does not show their kind.
func (l *listing) matching(children iter.Seq[entry]) selection {
	return func(yield func(string, entry) bool) {
		for e := range children {
			if !l.visit() || (l.passesFilter(e) || l.denied(e)) && !yield("", e) {
				return
			}
		}
	}
}

// descendants selects the nodes below the parent, breadth first. It skips a node that the client may not read, with its subtree.
func (l *listing) descendants(yield func(string, entry) bool) {
	type pending struct {
		dir    string
		parent entry
	}
	var queue chunked[pending]
	queue.add(pending{parent: l.parent})
	if l.op == messages.OpListRecursive {
		queue.at(0).dir = strings.TrimSuffix(string(l.q.Path), "/") + "/"
	}
	for next := range queue.all {
		dir := next.dir
		for e := range next.parent.children {
			if !l.visit() {
				return
			}
			if !l.maySee(e) {
				continue
			}
			if l.passesFilter(e) && !yield(dir, e) {
				return
			}
			if e.numChildren() > 0 {
				below := dir + string(e.name()) + "/"
				queue.add(pending{below, e})
				l.work -= 2 * (visitWork + len(below)) // this charge also bounds the queue's memory
			}
		}
	}
}

func (l *listing) statBytes() int {
	if l.q.WithStat {
		return jute.StatSize
	}
	return 0
}

// size returns the bytes of the names, Stats and values that have been measured.
func (l *listing) size() int { return l.nameBytes + l.found*l.statBytes() + l.dataBytes }

// measure counts the nodes that the reply will have, and returns the error of a listing that cannot be answered.
func (l *listing) measure(nodes selection) messages.ErrCode {
	for dir, e := range nodes {
		if l.found == l.maxNames {
			l.truncated = true
			break
		}
		if l.denied(e) {
			return messages.ErrNoAuth
		}
		l.found++
		l.nameBytes += 4 + len(dir) + len(l.nameOf(e))
		if l.q.WithData {
			size := len(e.data())
			l.dataBytes += 4 + size
			if l.copied += 4; size < lendAbove {
				l.copied += size
			}
		}
		if !l.fits(l.size()) {
			return l.tooLarge()
		}
	}
	if l.work <= 0 {
		return l.refuse(errTooManyVisits)
	}
	return messages.ErrOK
}

// encode appends the measured nodes. It fills in the names and Stats at their known offsets, and appends the values after them.
func (l *listing) encode(nodes selection) {
	// The lengths of the vectors, the parent's Stat and the truncation flag. A value reserves a further Stat, which also leaves space for the
	// end of a multiRead.
	const fixed = 3*4 + 2*jute.StatSize + 1
	o := &l.c.pending
	l.reader.replies.reserve(l.c, fixed+l.size()-l.dataBytes+l.copied)
	o.Frames = jute.AppendInt(o.Frames, int32(l.found))
	nameAt, statAt := l.reserve(l.nameBytes), 0
	if l.op != messages.OpGetChildren && l.op != messages.OpListRecursive {
		l.appendStat(l.parent)
	}
	if l.hasDetails() {
		l.appendLength(l.q.WithStat)
		statAt = l.reserve(l.found * l.statBytes())
		l.appendLength(l.q.WithData)
	}
	left := l.found
	if left == 0 {
		return
	}
	for dir, e := range nodes {
		name, before := l.nameOf(e), nameAt+statAt+len(o.Frames)
		binary.BigEndian.PutUint32(o.Frames[nameAt:], uint32(len(dir)+len(name)))
		nameAt += 4 + copy(o.Frames[nameAt+4:], dir)
		nameAt += copy(o.Frames[nameAt:], name)
		if l.q.WithData {
			l.appendValue(dir, e, statAt)
		}
		if l.q.WithStat {
			stat := e.stat()
			statAt = len(jute.AppendStat(o.Frames[:statAt], &stat))
		}
		if left--; left == 0 {
			return
		}
		l.pace(nameAt + statAt + len(o.Frames) - before)
	}
}

// appendValue appends the data of a listed node, whose Stat is at statAt if the listing has Stats.
func (l *listing) appendValue(dir string, e entry, statAt int) {
	o := &l.c.pending
	at := len(o.Frames)
	if e.virtual != nil {
		o.Frames = jute.AppendBuffer(o.Frames, e.data())
		return
	}
	l.reader.replies.value(l.c, e.Node, e.data())
	if l.reader.replies.values == nil {
		return
	}
	if !l.q.WithStat {
		statAt = replyvalues.NoStat
	}
	l.reader.replies.values.Add(o, messages.JoinPath(string(orRoot(l.q.Path)), dir+string(e.name())), at, statAt)
}

// reserve extends the reply by n bytes and returns their offset. The caller must overwrite all of them.
func (l *listing) reserve(n int) (at int) {
	o := &l.c.pending
	o.Frames = slices.Grow(o.Frames, n)[:len(o.Frames)+n]
	return len(o.Frames) - n
}

// appendLength appends the length of a vector that is parallel to the names if it is wanted, and empty otherwise.
func (l *listing) appendLength(wanted bool) {
	n := 0
	if wanted {
		n = l.found
	}
	l.c.pending.Frames = jute.AppendInt(l.c.pending.Frames, int32(n))
}
