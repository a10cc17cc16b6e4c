package engine

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// briefDispatcher runs an actor that blocks, but usually only briefly: the one that syncs the transaction log. While its turns are
// short, they borrow the stages' loop. Handing over to another thread and back would take longer than the disk does, and with two CPUs
// there is little else to do in the meantime. A turn runs when the loop is otherwise idle, so that it picks up all writes that can
// share one fsync. If a turn takes long anyway, the loop continues without it; see Lend. When turns are long on average, or the loop
// has enough other work, the actor runs on its own loop.
type briefDispatcher struct {
	shared, own *Loop
	busy        func() bool // reports whether the shared loop has enough other work
	turn        func()      // set by the first Schedule: a mailbox always passes the same function
	lent        func()
	average     atomic.Int64 // moving average of the turn duration, in nanoseconds
	apart       bool         // the current turn runs on the actor's own loop
}

const (
	// briefTurn is the maximum average duration for which turns borrow the loop. Other actors on the loop wait that long.
	briefTurn = 400 * time.Microsecond
	// briefWeight is roughly the number of turns that the average covers.
	briefWeight = 8
)

// Schedule implements actor.Dispatcher.
func (d *briefDispatcher) Schedule(fn func()) {
	if d.turn == nil {
		d.turn = func() { d.timed(fn) }
		d.lent = func() { d.shared.lend(d.turn) }
	}
	d.apart = d.average.Load() > int64(briefTurn) || d.busy()
	d.resume()
}

// resume is like Schedule, for a follow-up turn in which the actor finishes work that it has started. The turn runs after any work that
// the previous turn caused.
func (d *briefDispatcher) resume() {
	if d.apart || !d.shared.postLast(d.lent) {
		d.own.Schedule(d.turn)
	}
}

// timed runs a turn and updates the average. Only one turn runs at a time.
func (d *briefDispatcher) timed(fn func()) {
	began := time.Now()
	fn()
	was := d.average.Load()
	d.average.Store(was + (int64(time.Since(began))-was)/briefWeight)
}

// Throughput implements actor.Dispatcher.
func (d *briefDispatcher) Throughput() int { return throughput }

var _ actor.Dispatcher = (*briefDispatcher)(nil)

// The shared loop counts as busy, and must not wait for the disk, if more than busyOutstanding requests are unanswered, if clients are
// pipelining requests, or if connections have directly answered more than busyReads reads since the previous turn.
const (
	busyOutstanding = 64
	busyReads       = 2
)

// busy returns a function that reports whether the shared loop is busy. The function is not safe for concurrent use.
func (rt *Runtime) busy() func() bool {
	last := int64(0)
	return func() bool {
		reads := rt.directReads.Load()
		more := reads - last
		last = reads
		return more > busyReads || rt.Outstanding() > int64(min(rt.Conns.Len(), busyOutstanding))
	}
}

// Brief is like Pinned, for an actor that usually blocks only briefly. busy reports whether the stages' loop has enough other work.
func (l *loops) Brief(name string, busy func() bool) (actor.Dispatcher, func()) {
	own, release := l.Pinned(name)
	if len(l.conns) > 0 {
		return own, release // there are enough CPUs for both loops
	}
	return &briefDispatcher{shared: l.shared, own: own.(*Loop), busy: busy}, release
}
