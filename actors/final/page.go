package final

import (
	"bytes"
	"encoding/binary"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Pages of children are sorted by name, but the tree stores children unsorted. A node's children are therefore sorted when a client
// requests a page. A few children are sorted immediately. Many children are sorted in steps (see Sort), and other requests are served
// between the steps. In that case the sorted order is cached for as long as pages are being requested.
const (
	defaultPageSize = 200
	maxPageSize     = 1000 // maximum children per page
	sortAtOnce      = 2500 // sort steps done within a page request; enough for 1,000 children
	sortStep        = 2000 // sort steps done between other requests; about a millisecond
	sortStepWork    = 500  // units of work per sort step
	// pageWork is the budget of a page. A byte of a name counts as one unit. A page of very long names or ACLs has fewer children than
	// requested.
	pageWork = 4 * walkWork
	// orderUnused is how long a sorted order is kept after its last use, in microseconds.
	orderUnused = 60e6
)

func (rd *reader) childrenPage(c *connState, r *messages.Request, d *jute.Decoder) {
	q := jute.DecodeChildrenPageRequest(d)
	if d.Err() != nil {
		rd.replies.fail(c, r, messages.ErrMarshalling)
		return
	}
	n, code := rd.readable(r.Identities, []byte(q.Path))
	if code != messages.ErrOK {
		rd.replies.fail(c, r, code)
		return
	}
	if q.Limit <= 0 {
		q.Limit = defaultPageSize
	}
	q.Limit = min(q.Limit, maxPageSize)
	order, done, keep := rd.orders.orderOf(n, rd.replies.now)
	p := page{budget: rd.newBudget(r, pageWork), q: &q, first: -1, matching: -1}
	start := rd.replies.ok(c, r)
	stat := n.Stat()
	p.dst = jute.AppendInt(jute.AppendStat(c.pending.Frames, &stat), int32(order.Len()))
	at := len(p.dst)
	p.dst = append(p.dst, make([]byte, 12)...) // reserve space for First, Matching and the child count, which are filled in at the end
	switch {
	case done:
		p.sorted(order)
	case q.Now:
		p.unsorted(n)
	}
	for i, v := range []int32{p.first, p.matching, p.found} {
		binary.BigEndian.PutUint32(p.dst[at+4*i:], uint32(v))
	}
	rd.replies.spend(c, (pageWork-p.work)/workPerCost)
	if !keep {
		rd.replies.spend(c, order.Len()*sortStepWork/workPerCost)
		order.Close()
	}
	c.pending.Frames = p.dst
	count(&rd.nsReads, q.Path, len(p.dst)-start)
	rd.replies.end(c, r, start)
}

// page is a reply under construction.
type page struct {
	budget
	q                      *jute.ChildrenPageRequest
	dst                    []byte
	first, matching, found int32
}

func (p *page) sorted(order *tree.ChildOrder) {
	begin, end := order.Before(p.q.Prefix), order.Len()
	if after := afterPrefix(p.q.Prefix); after != "" {
		end = order.Before(after)
	}
	from, to := begin, end
	if p.q.After != "" {
		from = max(from, order.Before(p.q.After+"\x00")) // the smallest name greater than After
	}
	limit := int(p.q.Limit)
	if p.q.Before != "" {
		to = min(to, order.Before(p.q.Before))
		from = p.firstAffordable(order, max(from, to-limit), to)
	}
	from = min(from, end)
	p.first, p.matching = int32(from-begin), int32(end-begin)
	if to = min(to, from+limit); from >= to {
		return
	}
	order.From(from, func(name []byte, child tree.Node) bool {
		p.add(name, child)
		return int(p.found) < to-from && (p.work > 0 || p.q.Before != "")
	})
}

// firstAffordable returns the index at which a page must start so that it ends before the index `to` and stays within the budget. The
// result is at least `from`.
func (p *page) firstAffordable(order *tree.ChildOrder, from, to int) int {
	if from >= to {
		return from
	}
	children := make([]tree.Node, 0, to-from)
	order.From(from, func(_ []byte, child tree.Node) bool {
		children = append(children, child)
		return len(children) < to-from
	})
	for trial := p.budget; to > from && trial.work > 0; to-- {
		child := children[to-from-1]
		trial.mayRead(child)
		trial.work -= len(child.Name())
	}
	return to
}

// `unsorted` appends children in the order in which the tree stores them.
func (p *page) unsorted(n tree.Node) {
	visited := 0
	n.Children(func(child tree.Node) bool {
		name := child.Name()
		if bytes.HasPrefix(name, []byte(p.q.Prefix)) && string(name) > p.q.After && (p.q.Before == "" || string(name) < p.q.Before) {
			p.add(name, child)
		}
		visited++
		p.work -= len(name) / bytesPerWork
		return p.found < p.q.Limit && visited < maxPageSize && p.work > 0
	})
}

func (p *page) add(name []byte, child tree.Node) {
	p.found++
	p.work -= len(name)
	if !p.mayRead(child) {
		p.dst = jute.AppendChildEntry(p.dst, name, true, 0, &messages.Stat{})
		return
	}
	stat := child.Stat()
	p.dst = jute.AppendChildEntry(p.dst, name, false, child.Owner(), &stat)
}

// afterPrefix returns the smallest string that sorts after every string with the given prefix, or "" if there is no such string.
func afterPrefix(prefix string) string {
	for i := len(prefix) - 1; i >= 0; i-- {
		if prefix[i] < 0xff {
			return prefix[:i] + string([]byte{prefix[i] + 1})
		}
	}
	return ""
}
