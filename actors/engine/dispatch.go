package engine

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine/metric"
)

// throughput is how many messages an actor handles before the next actor on the same loop.
const throughput = 64

// Loop is a dispatcher with one long-lived goroutine. Actors that share a loop never run at the same time, and a message
// between them needs no switch of goroutines, which is most of what a message costs otherwise. An actor that may block gets
// a loop of its own: it is pinned. The loops of a server wait in a poller, for their sockets and for work at once.
type Loop struct {
	mu     sync.Mutex
	wake   *sync.Cond
	queue  []func()
	last   []func() // what waits until there is nothing else to do
	closed bool
	asleep bool    // it waits in its poller, and must be woken
	poll   *poller // nil: it waits for wake
	done   chan struct{}
	host   *Loop // the loop to which post forwards; nil if this loop runs its own work

	layout *layout      // nil unless this is the stages' loop or a connection loop of a server with several loops
	worked atomic.Int64 // nanoseconds of work that the layout has not collected yet

	// These belong to the goroutine that runs the loop. Another one may take its place, see Lend.
	batch  []func()  // taken from the queue
	at     int       // how many of them have run or are running
	turns  int       // how many batches there were
	rested int       // the last one after which last was looked at
	looked time.Time // when the sockets were checked while there was other work
	loans  loans
	reads  metric.BusyMeter // of sockets
	runner *Loop            // the loop whose goroutine runs this loop's work: itself, or its host
	woke   time.Time        // start of the work that is not in worked yet
}

// newPlainLoop starts a loop without a poller. Stop ends it.
func newPlainLoop() *Loop { return newLoop(nil) }

func newLoop(p *poller) *Loop {
	l := unstartedLoop(p)
	go l.run()
	return l
}

func unstartedLoop(p *poller) *Loop {
	l := &Loop{done: make(chan struct{}), poll: p, loans: loans{clock: RealClock()}}
	l.wake, l.runner = sync.NewCond(&l.mu), l
	return l
}

// Schedule queues fn. The actor library calls it when a mailbox has something to do.
func (l *Loop) Schedule(fn func()) {
	if !l.post(fn) {
		go fn() // only for the last messages of actors that outlive their loop
	}
}

// post queues fn; false: the loop has been stopped.
func (l *Loop) post(fn func()) bool {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return false
	}
	if l.host != nil {
		defer l.mu.Unlock() // nothing may be forwarded after leaveHost
		return l.host.post(fn)
	}
	l.queue = append(l.queue, fn)
	l.unlockAndWake()
	return true
}

// postLast queues fn behind everything that the loop has to do at present, and what that leads to; false: the loop has been stopped.
func (l *Loop) postLast(fn func()) bool {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return false
	}
	l.last = append(l.last, fn)
	l.unlockAndWake()
	return true
}

func (l *Loop) unlockAndWake() {
	asleep := l.asleep
	l.asleep = false
	l.mu.Unlock()
	switch {
	case l.poll == nil:
		l.wake.Signal()
	case asleep:
		l.poll.wakeUp()
	}
}

// Throughput is how many messages a mailbox may handle in one turn.
func (l *Loop) Throughput() int { return throughput }

// Stop lets the goroutine finish what is queued, and end. It doesn't wait, so an actor may call it on its own loop.
func (l *Loop) Stop() {
	l.mu.Lock()
	l.closed = true
	l.unlockAndWake()
	l.leaveHost()
}

// A busy loop checks its sockets after turnsPerLook turns. The consequences of one read so come to their end first, and the next
// read finds more at once. Where turns are long it checks them after lookAfter, for which it reads the clock each turnsPerClock
// turns: requests of other clients may wait there.
const (
	turnsPerLook  = 32
	turnsPerClock = 4
	lookAfter     = time.Millisecond
)

// looks tells whether it is time to check the sockets.
func (l *Loop) looks() bool {
	switch {
	case l.turns%turnsPerClock != 0:
		return false
	case l.turns%turnsPerLook == 0:
		l.looked = time.Now()
		return true
	}
	now := time.Now()
	if now.Sub(l.looked) < lookAfter {
		return false
	}
	l.looked = now
	return true
}

// run continues where the previous goroutine has stopped.
func (l *Loop) run() {
	l.woke = time.Now()
	for over := false; !over; {
		for l.at < len(l.batch) {
			fn := l.batch[l.at]
			l.batch[l.at] = nil
			l.at++
			fn()
		}
		idle := len(l.batch) == 0 && !l.findsMoreBeforeLast()
		if (idle || l.turns-l.rested >= turnsPerLook) && l.bringLast() {
			idle = false
		}
		switch {
		case l.poll == nil:
		case idle && !l.poll.unfinished():
			l.sleep()
		case idle || l.looks():
			l.countWork()
			l.poll.look()
		}
		l.turns++
		l.batch, over = l.take(l.batch)
		l.at = 0
	}
	if l.poll != nil {
		l.poll.end()
	}
	close(l.done)
}

// findsMoreBeforeLast checks the sockets if work is waiting for the loop to become idle, and reports whether that has queued anything.
// That work is an fsync, which the requests that have arrived in the meantime can then share.
func (l *Loop) findsMoreBeforeLast() bool {
	l.mu.Lock()
	waiting := len(l.last) > 0
	l.mu.Unlock()
	if !waiting || l.poll == nil {
		return false
	}
	l.poll.look()
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.queue) > 0
}

// bringLast queues what waits for the loop to have nothing else to do, and tells whether there was anything.
func (l *Loop) bringLast() bool {
	l.rested = l.turns
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.last) == 0 {
		return false
	}
	l.queue = append(l.queue, l.last...)
	clear(l.last)
	l.last = l.last[:0]
	return true
}

// take returns what is queued. A loop without a poller waits until there is something.
func (l *Loop) take(last []func()) (batch []func(), over bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.poll == nil && len(l.queue) == 0 && len(l.last) == 0 && !l.closed {
		l.wake.Wait()
	}
	batch, l.queue = l.queue, last[:0]
	return batch, l.closed && len(batch) == 0 && len(l.last) == 0
}

// sleep waits for sockets, and for anybody who queues something.
func (l *Loop) sleep() {
	l.countWork()
	l.mu.Lock()
	l.asleep = len(l.queue) == 0 && len(l.last) == 0 && !l.closed
	asleep := l.asleep
	l.mu.Unlock()
	if !asleep {
		return
	}
	ready := l.poll.wait()
	l.endWait()
	l.mu.Lock()
	l.asleep = false // must come before serve: what the sockets cause is queued by this goroutine itself
	l.mu.Unlock()
	l.poll.serve(ready)
}

var _ actor.Dispatcher = (*Loop)(nil)

// MovingDispatcher is for an actor that may block only in its first phase. The actor begins with a goroutine of its own, and
// moves to the shared loop when it can no longer block. A turn that has begun ends where it began.
type MovingDispatcher struct {
	mu         sync.Mutex
	at, shared actor.Dispatcher
}

// Schedule implements actor.Dispatcher.
func (d *MovingDispatcher) Schedule(fn func()) {
	d.mu.Lock()
	at := d.at
	d.mu.Unlock()
	at.Schedule(fn)
}

// Throughput implements actor.Dispatcher.
func (d *MovingDispatcher) Throughput() int { return d.shared.Throughput() }

// MoveToShared makes the actor take all later turns on the shared loop.
func (d *MovingDispatcher) MoveToShared() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.at = d.shared
}

// Dispatchers decides where actors run. The simulation runs all of them on one dispatcher with a seed.
type Dispatchers interface {
	// Shared is for stages that only compute. They never block.
	Shared() actor.Dispatcher
	// Conn is for the connection with that number. Connections never block either.
	Conn(n uint64) actor.Dispatcher
	// Pinned is for one actor that may block; release is called when that actor has stopped.
	Pinned(name string) (d actor.Dispatcher, release func())
}

// loops are the Dispatchers of a real server.
type loops struct {
	shared *Loop
	conns  []*Loop
}

// NewLoops starts a loop for the stages, and as many as given for connections; with none of those, connections share the
// stages' loop. They also do so while the load is light. stop ends all loops once their actors have stopped.
func NewLoops(conns int) (d Dispatchers, stop func()) {
	l := &loops{shared: unstartedLoop(newPoller())}
	for range conns {
		l.conns = append(l.conns, unstartedLoop(newPoller()))
	}
	all := append(slices.Clip(l.conns), l.shared) // a host must stop after its guests
	setLayout(l.shared, all)
	for _, loop := range all {
		go loop.run()
	}
	return l, func() {
		for _, loop := range all {
			loop.Stop()
		}
	}
}

func (l *loops) Shared() actor.Dispatcher { return l.shared }

func (l *loops) Conn(n uint64) actor.Dispatcher {
	if len(l.conns) == 0 {
		return l.shared
	}
	return l.conns[n%uint64(len(l.conns))]
}

// Pinned gives out a loop without sockets. It has a poller all the same, which wakes it more cheaply than Go's scheduler
// would.
func (l *loops) Pinned(string) (actor.Dispatcher, func()) {
	loop := newLoop(newPoller())
	return loop, loop.Stop
}
