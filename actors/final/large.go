package final

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A large transaction is applied, announced to its watchers and answered in steps. Between the steps, a read overtakes it if:
//
//   - No earlier request of its session is waiting.
//   - Its connection has received no event of the transaction.
//   - The transaction has so far changed nothing that the reply shows.
//
// The read thus returns the state before the transaction, with the zxid of that state, as if it had arrived a moment earlier. Watches
// fire only after the last change, so the read's watch misses none. Pings always overtake. Everything else waits, in order.

const (
	// eventsPerOperation is the number of watch events that take about as long as one operation.
	eventsPerOperation = 16
	// maxEarlyNodes limits the number of nodes that an overtaking read shows, and maxEarlyBytes the size of its request.
	maxEarlyNodes = 4096
	maxEarlyBytes = 256 << 10
	// maxCollectedBytes limits the events that are copied for a connection before they are sent, and maxCollectedPieces its references to
	// shared events.
	maxCollectedBytes  = 2 * shareAfter
	maxCollectedPieces = 16
)

// largeTxn is the state of the transaction that is being applied in steps.
type largeTxn struct {
	*tree.Partial
	before  messages.Zxid
	work    int          // since the last pause
	results []byte       // of a multi, encoded
	aside   func(func()) // see engine.StepRunner.Aside
	pause   func()
}

// firstLarge returns the index of the first large transaction, or len(items).
func (ap *applier) firstLarge(items []messages.Delivery) int {
	if ap.compare == nil { // the comparison with ZooKeeper must precede every read
		for i := range items {
			if p := items[i].Proposal; p != nil && tree.Operations(p.Body) > ap.stepSize {
				return i
			}
		}
	}
	return len(items)
}

// worked counts operations or events of a large transaction, and pauses after each step. No reply may be incomplete during the call.
func (ap *applier) worked(n int) {
	if l := ap.large; l != nil {
		l.work += n
		if l.work >= ap.stepSize {
			l.work = 0
			l.pause()
		}
	}
}

// collectsEvents reports whether a connection's output waits for further events of the large transaction. A step has only a few
// events for each of many watchers, so sending them would take a system call per event. Once they are sent, the limits on unread output
// apply to them.
func (enc *encoder) collectsEvents(c *connState) bool {
	o := &c.pending
	return enc.large != nil && c.lastEvent > enc.large.before && o.Replies == 0 && !o.Close &&
		len(o.Frames) < maxCollectedBytes && len(o.Pieces) < maxCollectedPieces
}

// overtake answers the reads that need not wait for the large transaction, and returns their number. It replaces each of them by the zero
// value, which Deliver ignores.
func (sc *scheduler) overtake(items []messages.Delivery) (answered int) {
	for i := range items {
		d := &items[i]
		if c := sc.conns.record(d.Request.Conn); c == nil || c.closed || !sc.mayOvertake(c, d) {
			sc.waiting[d.Request.Session] = true
			continue
		}
		sc.read(d)
		*d = messages.Delivery{}
		answered++
	}
	return answered
}

// isAnswered reports whether a delivery has overtaken a large transaction.
func isAnswered(d *messages.Delivery) bool {
	return d.Proposal == nil && d.Refusal == nil && d.Request.Conn == 0 && d.Request.Session == 0
}

func (sc *scheduler) mayOvertake(c *connState, d *messages.Delivery) bool {
	l, r := sc.large, &d.Request
	switch {
	case d.Proposal != nil || d.Refusal != nil:
		return false
	case r.Op == messages.OpPing:
		return true
	case sc.waiting[r.Session] || c.lastEvent > l.before || c.flow.full() || len(r.Body) > maxEarlyBytes:
		return false
	}
	nodes := maxEarlyNodes
	if r.Op != messages.OpMultiRead {
		return sc.showsNoChange(r.Op, requestPath(r), &nodes) && !needsOrderOrSubtree(r) && !sc.estimator.isLong(r, true)
	}
	decoder := jute.NewDecoder(r.Body)
	for _, op := range jute.DecodeKeeperMultiRead(&decoder) {
		if q := asListRequest(op.Record); !isPlainList(&q) || !sc.showsNoChange(op.Op, string(q.Path), &nodes) {
			return false
		}
	}
	return decoder.Err() == nil && !sc.estimator.isLong(r, true)
}

func needsOrderOrSubtree(r *messages.Request) bool {
	if r.Op != messages.OpListWithOptions {
		return false
	}
	d := jute.NewDecoder(r.Body)
	q := jute.DecodeListRequest(&d, r.Op)
	return d.Err() != nil || !isPlainList(&q)
}

func isPlainList(q *jute.ListRequest) bool { return !q.Recursive && q.Version != jute.ListOrdered }

// showsNoChange reports whether one read is certain to return the same as before the large transaction. It subtracts the nodes that the
// read shows from *nodes, and returns false if they are too many.
func (sc *scheduler) showsNoChange(op messages.OpCode, path string, nodes *int) bool {
	*nodes--
	if *nodes < 0 || !sc.large.Unchanged(sc.tree, path) {
		return false
	}
	switch op {
	case messages.OpGetData, messages.OpExists, messages.OpGetACL:
		return true
	case messages.OpGetChildren, messages.OpGetChildren2, messages.OpFilteredList, messages.OpFilteredListWithStats,
		messages.OpListWithOptions:
	default:
		return false
	}
	n, exists := sc.tree.LookupString(path)
	if !exists {
		return true
	}
	if *nodes -= n.NumChildren(); *nodes < 0 {
		return false
	}
	if op == messages.OpFilteredListWithStats || op == messages.OpListWithOptions {
		for child := range n.Children {
			if sc.large.Changed(child) {
				return false
			}
		}
	}
	return true
}
