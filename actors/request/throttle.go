package request

import (
	"container/list"
	"errors"
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// throttle limits the number of requests between the request processor and the final stage. Excess requests from all connections wait
// here in arrival order. Without the throttle, the number of requests in the pipeline grows with the number of connections.
//
// Pings, handshakes and requests submitted by custom stages bypass the throttle. A custom stage may be holding client requests until
// one of its own requests completes, so its own requests must not wait. A closeSession request is never dropped.
type throttle struct {
	p         *Processor
	opts      stage.ThrottleOptions
	metrics   *engine.Metrics
	timeout   func(messages.ConnID) int32          // session timeout of a connection, in milliseconds; 0 if it has no session
	log       func(r *messages.Request, err error) // called for each dropped or rejected request
	delivered int64                                // requests that have reached the final stage
	waiting   *list.List                           // holds *waitingRequests
	byConn    map[messages.ConnID][]*list.Element
}

// waitingRequests is either a batch of requests from one connection or the notice that the connection has closed.
type waitingRequests struct {
	conn  messages.ConnID
	items []messages.Request
	since int64 // monotonic microseconds
	ended *messages.ConnClosed
}

// The reasons why requests are dropped or rejected.
var (
	errConnClosed    = errors.New("the connection closed while the request was waiting to enter the pipeline (request_throttle_drop_stale)")
	errStale         = errors.New("the request waited longer than its session timeout (request_stale_latency_check)")
	errWaitedTooLong = errors.New("the request waited too long to enter the pipeline (throttled_op_wait_time)")
)

func newThrottle(p *Processor, o stage.ThrottleOptions, m *engine.Metrics) *throttle {
	return &throttle{p: p, opts: o, metrics: m, waiting: list.New(), byConn: map[messages.ConnID][]*list.Element{}}
}

// capacity returns how many more requests may enter the pipeline.
func (t *throttle) capacity() int { return t.opts.MaxRequests - int(t.p.passed-t.delivered) }

// Requests accepts a batch of one connection's requests. now is in monotonic microseconds. The caller keeps ownership of items.
func (t *throttle) Requests(items []messages.Request, now int64) {
	if t.waiting.Len() == 0 {
		n := max(min(t.capacity(), len(items)), 0)
		t.pass(items[:n], now, now)
		items = items[n:]
	}
	var rest []messages.Request
	for i := range items {
		if items[i].Op == messages.OpPing {
			t.p.Requests(items[i : i+1])
			continue
		}
		rest = append(rest, items[i])
	}
	if len(rest) > 0 {
		t.metrics.RequestStalls.Inc()
		t.add(&waitingRequests{conn: rest[0].Conn, items: rest, since: now})
	}
}

// Delivered is called when n requests have reached the final stage, and admits up to n waiting requests. The count may include requests
// that an earlier pipeline admitted, but the capacity never rises above the limit.
func (t *throttle) Delivered(n int, now int64) {
	t.delivered = min(t.delivered+int64(n), t.p.passed)
	t.release(now)
}

// ConnClosed handles a closed connection. If the connection's waiting requests will still be executed, the ConnClosed message is queued
// after them.
func (t *throttle) ConnClosed(m *messages.ConnClosed, now int64) {
	if len(t.byConn[m.Conn]) > 0 {
		if !t.opts.DropStale || !t.opts.StaleConnection {
			t.add(&waitingRequests{conn: m.Conn, since: now, ended: m})
			return
		}
		t.drop(m.Conn, errConnClosed)
	}
	t.p.ConnClosed(m)
}

// release admits waiting requests as far as the capacity allows.
func (t *throttle) release(now int64) {
	for e := t.waiting.Front(); e != nil; e = t.waiting.Front() {
		w := e.Value.(*waitingRequests)
		if w.ended != nil {
			t.remove(e)
			t.p.ConnClosed(w.ended)
			continue
		}
		if t.opts.DropStale && t.late(&w.items[0], now) {
			t.closeLate(w)
			continue
		}
		n := min(t.capacity(), len(w.items))
		if n <= 0 {
			return
		}
		t.pass(w.items[:n], w.since, now)
		if w.items = w.items[n:]; len(w.items) == 0 {
			t.remove(e)
		}
	}
}

// `pass` sends requests into the pipeline. `since` is the time when they started to wait.
func (t *throttle) pass(items []messages.Request, since, now int64) {
	if len(items) == 0 {
		return
	}
	t.metrics.ThrottleQueue.Observe(now-since, int64(len(items)))
	for i := range items {
		if t.late(&items[i], now) || t.ended(items[i].Conn) {
			t.metrics.StaleRequests.Inc()
		}
	}
	if t.opts.OpWait > 0 && now-since > t.opts.OpWait.Microseconds() {
		items = t.rejected(items)
	}
	t.p.Requests(items)
}

// `rejected` replaces requests that have waited too long with rejections. Pings and requests that close the connection are
// left unchanged.
func (t *throttle) rejected(items []messages.Request) []messages.Request {
	items = slices.Clone(items)
	for i := range items {
		op := items[i].Op
		if op != messages.OpCloseSession && op != messages.OpPing && op != messages.OpCheck && t.p.keeper.Knows(op) {
			t.log(&items[i], errWaitedTooLong)
			t.metrics.ThrottledOps.Inc()
			items[i] = stage.Rejected(&items[i], messages.ErrThrottledOp)
		}
	}
	return items
}

// `late` reports whether a request is stale because it is older than its session timeout.
func (t *throttle) late(r *messages.Request, now int64) bool {
	if !t.opts.StaleLatency || r.Op == messages.OpCloseSession {
		return false
	}
	timeout := int64(t.timeout(r.Conn)) * 1000
	return timeout > 0 && now-r.Received > timeout
}

// `ended` reports whether a connection's waiting requests are stale because the connection has closed.
func (t *throttle) ended(conn messages.ConnID) bool {
	own := t.byConn[conn]
	return t.opts.StaleConnection && len(own) > 0 && own[len(own)-1].Value.(*waitingRequests).ended != nil
}

// closeLate drops a connection's waiting requests and closes the connection. It also detaches the session from the connection, because
// later requests must not be executed once earlier requests have been dropped.
func (t *throttle) closeLate(w *waitingRequests) {
	conn, session := w.conn, w.items[0].Session
	t.drop(conn, errStale)
	if t.p.bound[session] == conn {
		t.p.displace(session, conn)
	}
	t.p.closeConn(conn, messages.EndLimit, "a request was dropped: "+errStale.Error())
}

// drop discards a connection's waiting requests, except for closeSession, which is forwarded.
func (t *throttle) drop(conn messages.ConnID, reason error) {
	for _, e := range t.byConn[conn] {
		w := t.waiting.Remove(e).(*waitingRequests)
		for i := range w.items {
			if w.items[i].Op == messages.OpCloseSession {
				t.p.Requests(w.items[i : i+1])
				continue
			}
			t.metrics.StaleDropped.Inc()
			t.log(&w.items[i], reason)
		}
	}
	delete(t.byConn, conn)
}

func (t *throttle) add(w *waitingRequests) {
	t.byConn[w.conn] = append(t.byConn[w.conn], t.waiting.PushBack(w))
}

// remove removes the oldest waiting entry from the shared queue and from the list of its connection, where it is also the oldest entry.
func (t *throttle) remove(e *list.Element) {
	w := t.waiting.Remove(e).(*waitingRequests)
	if own := t.byConn[w.conn]; len(own) > 1 {
		t.byConn[w.conn] = own[1:]
		return
	}
	delete(t.byConn, w.conn)
}
