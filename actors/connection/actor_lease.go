package connection

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/failover"
)

// SetLease sets the monotonic time, in microseconds, from which another server may have replaced this server's leader. 0 means no limit.
// From that time until a later call extends it, connections forward no request and answer no handshake. It may be called on any goroutine.
//
// Each connection checks the lease itself, so a process that was suspended answers nothing that has waited in its sockets, even before any
// actor has noticed the pause. Authentication, four-letter words, operator connections and read-only mode are exempt.
func SetLease(rt *engine.Runtime, untilUs int64) {
	l := &budgetsOf(rt).lease
	l.UntilUs.Store(untilUs)
	for w := l.waiters.Swap(nil); w != nil; w = w.next {
		rt.System.Root.Send(w.conn, leaseChanged{})
	}
}

// lease is the state behind SetLease, which all connections of a server share.
type lease struct {
	*failover.Lease // shared with the session tracker
	waiters         atomic.Pointer[leaseWaiter]
}

// leaseWaiter is an entry in the list of connections that the next SetLease wakes.
type leaseWaiter struct {
	conn *actor.PID
	next *leaseWaiter
}

type leaseChanged struct{}

func (l *lease) addWaiter(conn *actor.PID) {
	w := &leaseWaiter{conn: conn, next: l.waiters.Load()}
	for !l.waiters.CompareAndSwap(w.next, w) {
		w.next = l.waiters.Load()
	}
}

// mayAnswer reports whether the connection may forward requests and answer the handshake. If not, a later message ends the wait.
func (a *connActor) mayAnswer(ctx actor.Context) bool {
	if a.waitsForLeader() {
		return false
	}
	if a.leaseHolds() {
		return true
	}
	a.budgets.lease.addWaiter(ctx.Self())
	a.awaitsLease = !a.leaseHolds() // a renewal may have missed the new entry
	return !a.awaitsLease
}

// leaseHolds reads the clock only if no input has just been read. The time of that input is later than the arrival of every request.
func (a *connActor) leaseHolds() bool {
	until := a.budgets.lease.UntilUs.Load()
	switch {
	case until == 0 || a.core.opts.ReadOnly:
		return true
	case a.readUs != 0:
		return a.readUs < until
	}
	return a.rt.Clock.MonoUs() < until
}
