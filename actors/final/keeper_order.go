package final

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"sort"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// An ordered listing of a large node uses the same sorted order as the pages in page.go. While that order is being built, the request is
// held like one that waits for its connection's window, and other clients are served.

// shuffleAmong is the number of nodes from which a shuffled listing draws, unless it returns more. It keeps the cost independent of the
// size of the node.
const shuffleAmong = 64 << 10

// ordered selects the matching children after StartAfter in byte order.
func (l *listing) ordered() selection {
	order, done := l.reader.orders.largeOrder(l.parent, l.reader.replies.now)
	if order == nil || !done {
		return l.smallest()
	}
	if long := l.reader.pacer.running; long != nil {
		long.order = order
	}
	first := order.Before(l.q.StartAfter + "\x00") // the smallest name greater than StartAfter
	return l.matching(func(yield func(entry) bool) {
		order.From(first, func(name []byte, child tree.Node) bool {
			l.sortedName = name
			return yield(entry{Node: child})
		})
	})
}

// smallest finds the first names in one scan of the children. It serves small nodes, and a request that cannot wait for the sorted order
// because a later write of its client is being applied.
func (l *listing) smallest() selection {
	wanted := min(l.maxNames, l.parent.numChildren()) + 1 // one more shows whether the result is truncated
	best := &byName{pacer: l.reader.pacer}
	var bound []byte // if not nil, enough smaller names have been found
	trim := func() {
		if sort.Sort(best); best.len >= wanted {
			best.len, bound = wanted, append(bound[:0], best.at(wanted-1).name()...)
		}
	}
	for _, e := range l.matching(l.parent.children) {
		if name := e.name(); string(name) > l.q.StartAfter && (bound == nil || bytes.Compare(name, bound) < 0) {
			l.work -= sortStepWork + len(name)
			if best.add(e); best.len == 2*wanted {
				trim()
			}
		}
	}
	if l.work <= 0 {
		return l.matching(slices.Values([]entry{}))
	}
	trim()
	return l.matching(best.all)
}

// byName sorts nodes, and lets a long read pause between the comparisons.
type byName struct {
	chunked[entry]
	pacer *pacer
}

// Less implements sort.Interface.
func (s *byName) Less(i, j int) bool {
	s.pacer.pace(visitWork + len(s.at(i).name())/bytesPerWork)
	return bytes.Compare(s.at(i).name(), s.at(j).name()) < 0
}

// shuffled selects a random sample of the nodes in random order.
func (l *listing) shuffled(nodes selection) selection {
	type drawn struct {
		dir string
		entry
	}
	var pool chunked[drawn]
	for dir, e := range nodes {
		l.work -= 8 * visitWork // this charge also bounds the pool's memory
		if pool.add(drawn{dir, e}); pool.len > max(l.maxNames, shuffleAmong) {
			break
		}
	}
	l.reader.shuffles++
	random := rand.New(rand.NewPCG(l.reader.shuffles, uint64(l.r.Session)))
	random.Shuffle(pool.len, func(i, j int) {
		pool.Swap(i, j)
		l.pace(visitWork)
	})
	return func(yield func(string, entry) bool) {
		for d := range pool.all {
			if l.pace(visitWork); !yield(d.dir, d.entry) {
				return
			}
		}
	}
}

// awaitsOrder reports whether a request must wait until the children of a node are sorted. In that case Resume serves it later.
func (sc *scheduler) awaitsOrder(c *connState, d *messages.Delivery) bool {
	r := &d.Request
	if !r.Keeper || isRejected(d) {
		return false
	}
	defer sc.ignorePanic()
	switch r.Op {
	case messages.OpListWithOptions:
		body := jute.NewDecoder(r.Body)
		q := jute.DecodeListRequest(&body, r.Op)
		return sc.awaitsOrderOf(c, r, &q)
	case messages.OpMultiRead:
		for p := readPartsOf(r); p.next(); sc.reader.pacer.pace(visitWork) {
			if sc.awaitsOrderOf(c, r, &p.q) {
				return true
			}
		}
	}
	return false
}

func (sc *scheduler) awaitsOrderOf(c *connState, r *messages.Request, q *jute.ListRequest) bool {
	if q.Version != jute.ListOrdered || q.Recursive || q.Shuffle {
		return false
	}
	sc.reader.pacer.pace(partWork)
	b := sc.newBudget(r, 0)
	if e, found := sc.reader.lookup(r, q.Path); found && b.maySee(e) {
		if order, done := sc.reader.orders.largeOrder(e, sc.replies.now); order != nil && !done {
			sc.await(c, order)
			return true
		}
	}
	return false
}

func (sc *scheduler) await(c *connState, order *tree.ChildOrder) {
	if c.flow.order == nil {
		sc.awaiting = append(sc.awaiting, c)
	}
	c.flow.order = order
}

// resumeAwaiting serves the held requests whose sorted order is complete or has been discarded.
func (sc *scheduler) resumeAwaiting() {
	awaiting := sc.awaiting
	sc.awaiting = nil
	for _, c := range awaiting {
		order := c.flow.order
		c.flow.order = nil
		switch {
		case c.closed:
		case sc.reader.orders.keepUnfinished(order, sc.replies.now):
			sc.await(c, order)
		default:
			sc.serveHeld(c)
		}
	}
}
