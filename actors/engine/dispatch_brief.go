package engine

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// briefDispatcher runs an actor that blocks, but usually only briefly. It is used for the actor that syncs the transaction log. A turn
// is one run of the actor on a loop.
//
// While the actor's turns are short, they run on the loop that the stages share. Switching to another thread and back would take longer
// than the fsync, and with two CPUs there is little else to do in the meantime. A turn starts when the shared loop is otherwise idle,
// so that the turn includes all writes that can share one fsync. If a turn unexpectedly takes long, the loop continues on another
// goroutine; see Lend. When turns are long on average, the shared loop has enough other work, or the layout is spread, the actor runs on
// its own loop.
type briefDispatcher struct {
	shared, own *Loop
	busy        func() bool // reports whether the shared loop has enough other work
	turn        func()      // set by the first call to Schedule; a mailbox always passes the same function
	lent        func()
	average     atomic.Int64 // moving average of the turn duration, in nanoseconds
	apart       bool         // the shared loop was busy at the last call to Schedule
}

const (
	// briefTurn is the longest average turn duration at which turns still run on the shared loop. The other actors on that loop are
	// blocked for the duration of each turn.
	briefTurn = 400 * time.Microsecond
	// briefWeight is roughly the number of turns that the average covers.
	briefWeight = 8
)

// Schedule implements actor.Dispatcher.
func (d *briefDispatcher) Schedule(fn func()) {
	if d.turn == nil {
		d.turn = func() { d.timed(fn) }
		d.lent = func() {
			d.shared.countWork()
			d.shared.lend(d.turn)
			d.shared.endWait()
		}
	}
	d.apart = d.busy()
	d.resume()
}

// resume is like Schedule, but schedules a follow-up turn in which the actor finishes work that it has started. The follow-up turn runs
// after all work that the previous turn queued on the loop.
func (d *briefDispatcher) resume() {
	apart := d.apart || d.average.Load() > int64(briefTurn) || d.shared.layout.isSpread()
	if apart || !d.shared.postLast(d.lent) {
		d.own.Schedule(d.turn)
	}
}

// `timed` runs a turn and updates the average duration. Only one turn runs at a time.
func (d *briefDispatcher) timed(fn func()) {
	began := time.Now()
	fn()
	was := d.average.Load()
	d.average.Store(was + (int64(time.Since(began))-was)/briefWeight)
}

// Throughput implements actor.Dispatcher.
func (d *briefDispatcher) Throughput() int { return throughput }

var _ actor.Dispatcher = (*briefDispatcher)(nil)

// The shared loop must not wait for the disk while it is busy. It counts as busy if more than busyOutstanding requests are unanswered,
// if clients are pipelining requests, or if connections have directly answered more than busyReads reads since the previous turn. A server
// with connection loops has a CPU to spare for the disk, so it uses the lower limit spareOutstanding.
const (
	busyOutstanding  = 64
	spareOutstanding = 8
	busyReads        = 2
)

// busy returns a function that reports whether the shared loop is busy. The function is not safe for concurrent use.
func (rt *Runtime) busy() func() bool {
	last, limit := int64(0), busyOutstanding
	if rt.Dispatchers.Conn(0) != rt.Dispatchers.Shared() {
		limit = spareOutstanding
	}
	return func() bool {
		reads := rt.directReads.Load()
		more := reads - last
		last = reads
		return more > busyReads || rt.Outstanding() > int64(min(rt.Conns.Len(), limit))
	}
}

// Brief is like Pinned, but for an actor that usually blocks only briefly. The `busy` callback reports whether the stages' loop has
// enough other work.
func (l *loops) Brief(name string, busy func() bool) (actor.Dispatcher, func()) {
	own, release := l.Pinned(name)
	if len(l.conns) > 0 && l.shared.layout == nil {
		return own, release // the loops are always spread
	}
	return &briefDispatcher{shared: l.shared, own: own.(*Loop), busy: busy}, release
}
