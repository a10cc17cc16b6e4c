package final

import (
	"github.com/troupekeeper/troupe/messages"
)

// scheduler decides when a request without a transaction is answered. Most are answered immediately. The others are held, in the order of
// their connection, for one of these reasons:
//
//   - The connection has too much output in flight (flow.go).
//   - The request is a long read, which is answered in steps (long_read.go).
//   - The request needs the children of a node in sorted order (keeper_order.go).
//
// The scheduler also lets reads overtake a transaction that is applied in steps (large.go) or waits for a long read (long_read_scope.go).
type scheduler struct {
	*environment
	conns     *connTable
	replies   *encoder
	reader    *reader
	completer *completer
	estimator estimator
	exceeded  func(r *messages.Request) // reports a close for maxExcess; may be nil

	held     int // requests of all connections
	long     longReads
	awaiting []*connState // connections whose first held request waits for a sorted order

	large   *largeTxn                   // nil unless a transaction is being applied in steps
	waiting map[messages.SessionID]bool // sessions that have a postponed request which could not overtake
}

// read answers or holds a request that does not change the tree.
func (sc *scheduler) read(d *messages.Delivery) {
	r := &d.Request
	c := sc.conns.of(r)
	switch {
	case r.Op == messages.OpCloseSession:
		sc.completer.closeLocal(c, r)
	case c != nil && !sc.holdBack(c, d):
		sc.reader.answer(c, r)
	}
}

// complete answers or holds a request that has an outcome but no transaction.
func (sc *scheduler) complete(d *messages.Delivery) {
	c := sc.conns.byID[d.Request.Conn]
	if c == nil || cannotBeHeld(d) || !sc.holdBack(c, d) {
		sc.completer.complete(&d.Request, d.Refusal)
	}
}

// serve answers a request that has no transaction.
func (sc *scheduler) serve(c *connState, d *messages.Delivery) {
	if d.Refusal != nil {
		sc.completer.complete(&d.Request, d.Refusal)
		return
	}
	sc.reader.answer(c, &d.Request)
}

// dropHeld stops counting the held requests of a connection that has been removed.
func (sc *scheduler) dropHeld(c *connState) { sc.held -= len(c.flow.held) }
