package final

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A long read is held like a request that waits for its connection's window, and is answered in steps. It runs the code of any other read
// as a coroutine, which pauses in pacer.pace. Other requests are served between the steps.
//
// A transaction waits if it could change anything that a long read has seen (long_read_scope.go). The reply therefore shows the tree as it
// is at the last step, and has that zxid. No watch that the read has set can fire before the reply. Nodes remain valid across a pause, but
// the bytes of names and values do not, because a write to another node may move them.
//
// The oldest long read gets every second step. The other steps go to the reads after it, until they prove to be huge as well. A listing of
// moderate size thus passes a huge one, and the number of huge replies under construction does not grow with the number of clients.
const (
	// operationWork converts the step size, which counts the operations of a write, to units of work.
	operationWork = 256
	// maxPassingWork is the work after which a read waits until it is the oldest one. It also limits the bytes of its reply.
	maxPassingWork = 32 << 20
	// maxActiveReads is the number of long reads that take turns.
	maxActiveReads = 8
)

// longReads is the state of a processor's long reads.
type longReads struct {
	queue   []*longRead // oldest first
	passing bool        // the latest step was offered to the reads after the oldest one

	blocker *longRead // the read that the next delivery waits for, or nil
}

// longRead answers the first held request of a connection.
type longRead struct {
	c      *connState
	forced bool // it was queued for a write of its client, so it does not wait for a sorted order
	late   bool // it started while a delivery was waiting for another read

	scope   string // the root of a subtree that contains every path that it has read; empty before the first one
	work    int    // so far
	pauseAt int
	order   *tree.ChildOrder // the latest one that it has iterated over, which must not be dropped
	reply   partialReply

	resume func() (struct{}, bool) // nil before the first step
	stop   func()
	yield  func(struct{}) bool
}

// readCanceled is the panic that unwinds a long read whose reply is no longer needed.
type readCanceled struct{}

func (q *longReads) add(c *connState, forced bool) {
	c.flow.long = &longRead{c: c, forced: forced}
	q.queue = append(q.queue, c.flow.long)
}

// active returns the reads that may have started, apart from the blocker.
func (q *longReads) active() []*longRead { return q.queue[:min(len(q.queue), maxActiveReads)] }

// next returns the read that gets the next step. No read starts while a delivery waits for a late one, so reads cannot starve writes.
func (q *longReads) next() *longRead {
	first, mayStart := q.queue[0], true
	if q.blocker != nil {
		first, mayStart = q.blocker, !q.blocker.late
	}
	if q.passing = !q.passing; q.passing {
		for _, l := range q.active() {
			if l != first && l.work < maxPassingWork && (mayStart || l.resume != nil) {
				return l
			}
		}
	}
	return first
}

// remove forgets a read, and cancels it if it is unfinished.
func (q *longReads) remove(l *longRead) {
	if l.stop != nil {
		l.stop()
	}
	l.c.flow.long = nil
	q.queue = slices.DeleteFunc(q.queue, func(other *longRead) bool { return other == l })
}

// usesOrder reports whether a read is iterating over a sorted order.
func (q *longReads) usesOrder(order *tree.ChildOrder) bool {
	return slices.ContainsFunc(q.queue, func(l *longRead) bool { return l.order == order })
}

func (q *longReads) cancelAll() {
	for len(q.queue) > 0 {
		q.remove(q.queue[0])
	}
}

// stepLongRead does one step of one long read. The caller must call Flush before and after it, so that the reply is alone in its buffer.
func (sc *scheduler) stepLongRead(nowUs int64) {
	q := &sc.long
	l := q.next()
	c := l.c
	if c.closed {
		q.remove(l)
		return
	}
	if l.resume == nil {
		l.late = q.blocker != nil && q.blocker != l
		l.resume, l.stop = iter.Pull(func(yield func(struct{}) bool) {
			l.yield = yield
			sc.answerLong(l)
		})
		c.pending = messages.Output{}
	} else {
		sc.replies.resume(c, &l.reply)
	}
	sc.replies.now = nowUs
	l.pauseAt = l.work + sc.stepSize*operationWork
	sc.reader.pacer.running = l
	_, paused := l.resume()
	sc.reader.pacer.running = nil
	if paused {
		sc.replies.suspend(c, &l.reply)
		return
	}
	q.remove(l)
	if c.pending.Replies > 0 { // otherwise the request waits for a sorted order
		sc.nextHeld(c)
		sc.serveCached()
		sc.serveHeld(c)
	}
}

// answerLong is the coroutine of a long read.
func (sc *scheduler) answerLong(l *longRead) {
	defer func() {
		if reason := recover(); reason != nil && reason != (readCanceled{}) {
			panic(reason)
		}
	}()
	c, d := l.c, l.c.flow.held[0]
	if !l.forced && sc.awaitsOrder(c, &d) {
		return
	}
	sc.serve(c, &d)
	c.pending.Last = sc.tree.LastZxid()
	setZxid(c.pending.Frames, c.pending.Last)
	sc.replies.touch(c)
}

func setZxid(reply []byte, zxid messages.Zxid) {
	const zxidAt = 4 + 4 // after the frame's length and the xid
	binary.BigEndian.PutUint64(reply[zxidAt:], uint64(zxid))
}

// serveCached answers the queued listings whose list another read has encoded, before a write can make that list obsolete.
func (sc *scheduler) serveCached() {
	var cached []*connState
	sc.long.queue = slices.DeleteFunc(sc.long.queue, func(l *longRead) bool {
		r := &l.c.flow.held[0].Request
		if l.resume != nil || r.Op.Equivalent().Base() != messages.OpGetChildren || sc.estimator.isLong(r, true) {
			return false
		}
		l.c.flow.long, cached = nil, append(cached, l.c)
		return true
	})
	for _, c := range cached {
		sc.serveHeld(c)
	}
}
