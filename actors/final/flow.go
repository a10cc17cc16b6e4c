package final

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A client may request data faster than it reads the replies, or request so much at once that other clients would have to wait. The
// final stage therefore limits the output in flight for each connection to a window. Further requests are held until the connection has
// written its output (messages.OutputWritten), and other clients are served in the meantime.
//
// Held requests are answered in session order, so they must not see a later write by the same client. The transaction of that write
// cannot be delayed, so all held requests of the client are answered before the transaction is applied, even if that exceeds the
// window. The same applies to a rejected write, whose error is true only until the next transaction. The excess is small, because a
// connection forwards a write only when the replies before it fit (connection/flow.go).

// window is the maximum output in flight per connection, in cost units.
const window = 1 << 20

// maxExcess is the cost of the copied replies at which catchUp closes a connection rather than add another one. It is reached only if
// the replies have become far larger than the connection predicted.
const maxExcess = 64 << 20

const excessReason = "the replies before a write have become too large while it was in progress: the client must read them before it writes"

// The cost of a reply is its size in bytes, plus a charge for work and memory that its size does not reflect.
const (
	lentShare = 4  // a referenced byte costs 1/lentShare as much as a copied byte
	nodeCost  = 16 // per node visited
	pathCost  = 64 // per path assembled
)

// flow is the flow-control state of one connection's output.
type flow struct {
	cost    int                 // cost of the replies in flight, as far as the final stage knows
	awaited int                 // cost that the next OutputWritten message will acknowledge; 0 if no such message is expected
	excess  int                 // cost of the copied replies that catchUp has added, as far as they are in flight
	held    []messages.Delivery // requests waiting for the window, in order
	order   *tree.ChildOrder    // the unfinished order that the first held request waits for, or nil
	long    *longRead           // answers the first held request; nil unless that is a long read
}

// full reports whether requests must wait.
func (w *flow) full() bool { return w.cost >= window || len(w.held) > 0 }

// `report` decides whether the connection should acknowledge this output after writing it. The acknowledgment is requested
// before the window is full, so that a client that reads quickly never has to wait.
func (w *flow) report() bool {
	if w.awaited > 0 || w.cost < window/2 {
		return false
	}
	w.awaited = w.cost
	return true
}

// `written` is called when the connection confirms that it has written the pending output.
func (w *flow) written() {
	w.cost, w.awaited = w.cost-w.awaited, 0
	w.excess = min(w.excess, w.cost)
}

func (sc *scheduler) hold(c *connState, d *messages.Delivery) {
	c.flow.held = append(c.flow.held, *d)
	sc.held++
}

// nextHeld removes and returns the first held request of a connection.
func (sc *scheduler) nextHeld(c *connState) *messages.Delivery {
	sc.held--
	w := &c.flow
	d := &w.held[0]
	if w.held = w.held[1:]; len(w.held) == 0 {
		w.held = nil
	}
	return d
}

// holdBack holds a request that has no transaction if the connection's window is full or the request cannot be answered immediately. It
// reports whether the request was held. Pings are never held.
func (sc *scheduler) holdBack(c *connState, d *messages.Delivery) bool {
	if d.Request.Op == messages.OpPing || (!c.flow.full() && !sc.postpone(c, d)) {
		return false
	}
	sc.hold(c, d)
	return true
}

// postpone reports whether the next request of a connection needs a sorted order or is a long read, and arranges to serve it later.
func (sc *scheduler) postpone(c *connState, d *messages.Delivery) bool {
	return sc.queueIfLong(c, d, false) || sc.awaitsOrder(c, d)
}

// queueIfLong queues a long read for the next request of a connection if it needs one. A read that overtakes a large transaction has its
// own limit on its size.
func (sc *scheduler) queueIfLong(c *connState, d *messages.Delivery, forced bool) bool {
	long := sc.large == nil && !isRejected(d) && sc.estimator.isLong(&d.Request, true)
	if long {
		sc.long.add(c, forced)
	}
	return long
}

func isRejected(d *messages.Delivery) bool {
	return d.Refusal != nil && d.Refusal.Err != messages.ErrOK
}

// written serves the held requests of a connection that has written its output, as far as its window allows.
func (sc *scheduler) written(c *connState) {
	c.flow.written()
	sc.serveHeld(c)
	// After catchUp the window can still be full. No reply then carries the request for the next acknowledgment, so an empty output
	// has to.
	if c.flow.cost >= window && !c.closed {
		sc.replies.touch(c)
	}
}

func (sc *scheduler) serveHeld(c *connState) {
	for len(c.flow.held) > 0 && c.flow.cost < window && !c.closed && c.flow.long == nil && !sc.postpone(c, &c.flow.held[0]) {
		sc.serve(c, sc.nextHeld(c))
	}
}

// catchUp answers all held requests of a connection before a transaction of the same client is applied. It stops at a long read.
func (sc *scheduler) catchUp(c *connState) {
	if c.flow.order != nil { // later requests must not wait for this order
		c.flow.order, sc.awaiting = nil, slices.DeleteFunc(sc.awaiting, func(other *connState) bool { return other == c })
	}
	for len(c.flow.held) > 0 && !c.closed && c.flow.long == nil {
		r := &c.flow.held[0].Request
		copies := sc.copiesMuch(r.Op)
		if copies && c.flow.excess >= maxExcess {
			c.closed = true
			sc.replies.send(messages.SlotConn, &messages.CloseConn{Conn: c.id, Why: messages.EndLimit, Reason: excessReason})
			if sc.exceeded != nil {
				sc.exceeded(r)
			}
			return
		}
		if sc.queueIfLong(c, &c.flow.held[0], true) {
			return
		}
		before := c.flow.cost
		sc.serve(c, sc.nextHeld(c))
		if copies {
			c.flow.excess += c.flow.cost - before
		}
	}
}

// copiesMuch reports whether the reply to an operation can take much memory. A large value is only referenced, unless a stage replaces it.
func (sc *scheduler) copiesMuch(op messages.OpCode) bool {
	if op == messages.OpGetData {
		return sc.replies.values != nil
	}
	return op.IsRead() && op != messages.OpExists
}
