package stagetest

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
)

const (
	// maxSteps is the number of consecutive steps after which the actors are assumed to exchange messages forever.
	maxSteps = 5_000_000
	// goroutineTimeout is the real time for which the kit waits for a stage's own goroutines before it concludes that they are idle.
	goroutineTimeout = time.Second
	// goroutineHeadStart is the real time that such goroutines get before the clock advances, so that sessions do not expire needlessly.
	goroutineHeadStart = 5 * time.Millisecond
	// goClientTimeout is the additional real time that Await gives to a stage with a Go client, whose retries take real time.
	goClientTimeout = 10 * time.Second
)

// world is what the servers of one test share: the clock, the queue of steps, and the stages.
type world struct {
	options Options
	stages  []custom.Active
	fail    func(format string, args ...any) // ends the test
	clock   *actortest.Clock
	steps   *actortest.Steps
	wake    chan struct{} // signals that a step was queued, possibly by a stage's own goroutine
	fatal   error

	usesGoroutines bool        // a wait in real time has succeeded
	hasGoClients   atomic.Bool // a stage has connected the Go client
	deliveries     deliveries
}

func newWorld(o Options, fail func(string, ...any), stages []custom.Spec) *world {
	w := &world{options: o, fail: fail, clock: actortest.NewClock(), steps: actortest.NewSteps(), wake: make(chan struct{}, 1)}
	if o.Seed != 0 {
		w.steps = actortest.NewSeeded(o.Seed)
	}
	var err error
	if w.stages, err = o.configure(stages); err != nil {
		fail("%v", err)
	}
	return w
}

func (w *world) noteFatal(err error) { w.fatal = errors.Join(w.fatal, err) }

// settle runs steps until none is left.
func (w *world) settle() {
	for n := 0; w.steps.Step(); n++ {
		if n == maxSteps {
			w.fail("the server never becomes idle")
		}
	}
	if w.fatal != nil {
		w.fail("the server hit a fatal error: %v", w.fatal)
	}
}

func (w *world) pass(d time.Duration) {
	w.settle()
	w.clock.Advance(d, w.settle)
	w.settle()
}

// passUntil advances the clock in growing increments until done reports true, by at most limit. It returns the last result of done.
func (w *world) passUntil(limit time.Duration, done func() bool) bool {
	w.settle()
	for passed := time.Duration(0); !done(); {
		if passed >= limit {
			return false
		}
		d := min(max(passed/4, time.Millisecond), limit-passed)
		w.pass(d)
		passed += d
	}
	return true
}

// awaitGoroutines waits in real time, with the clock stopped, until done reports true or no goroutine has caused a step for
// the timeout. It returns the last result of done.
func (w *world) awaitGoroutines(timeout time.Duration, done func() bool) bool {
	deadline := time.After(10 * timeout) // A goroutine that sends periodically must not keep the test waiting.
	idle := time.NewTimer(timeout)
	defer idle.Stop()
	for {
		w.settle()
		select {
		case <-w.wake:
			idle.Reset(timeout)
			continue
		default:
		}
		if done() {
			return true
		}
		select {
		case <-w.wake:
			idle.Reset(timeout)
			continue
		case <-time.After(time.Millisecond): // A goroutine can fulfill the condition without causing a step.
			continue
		case <-idle.C:
		case <-deadline:
		}
		return false
	}
}

// awaitGoClients is the last resort of Await. It returns false immediately if no stage has a Go client.
func (w *world) awaitGoClients(done func() bool) bool {
	deadline := time.Now().Add(goClientTimeout)
	for w.hasGoClients.Load() && time.Now().Before(deadline) {
		if w.awaitGoroutines(goroutineHeadStart, done) {
			return true
		}
		w.pass(goroutineHeadStart) // A request may be waiting for a timer of the server.
	}
	return false
}

// await waits until done reports true. The stages get nearly all the time for which they may hold an item, and then their goroutines
// get real time. It returns the last result of done.
func (w *world) await(done func() bool) bool {
	if w.usesGoroutines && w.awaitGoroutines(goroutineHeadStart, done) || w.passUntil(w.holdTime(), done) {
		return true
	}
	timeout, stalled := goroutineTimeout, w.options.stalled
	if stalled != nil && stalled.Load() {
		timeout = goroutineHeadStart
	}
	ok := w.awaitGoroutines(timeout, done)
	w.usesGoroutines = w.usesGoroutines || ok
	if !ok && stalled != nil {
		stalled.Store(true)
	}
	return ok
}

// holdTime is slightly less than the shortest time after which one of the stages is considered stuck.
func (w *world) holdTime() time.Duration {
	limit := custom.DefaultLimit
	for i, s := range w.stages {
		if i == 0 || s.Limit < limit {
			limit = s.Limit
		}
	}
	return limit * 9 / 10
}

// process is one run of a server. It dispatches the server's actors, and can withhold their steps to simulate a crash or a slow stage.
type process struct {
	world *world

	mu       sync.Mutex
	killed   bool
	paused   map[string]bool // by stage ID
	withheld []step
}

// step is one turn of an actor, or one series of calls into a stage.
type step struct {
	stage string // empty for the server's own actors
	run   func()
}

// lane is the dispatcher of one stage, or of the server's own actors.
type lane struct {
	process *process
	stage   string
}

// Schedule implements actor.Dispatcher.
func (l lane) Schedule(fn func()) { l.process.schedule(step{l.stage, fn}) }

// Throughput implements actor.Dispatcher. A step handles one message, so that any interleaving can occur.
func (lane) Throughput() int { return 1 }

// Shared implements engine.Dispatchers.
func (p *process) Shared() actor.Dispatcher { return lane{process: p} }

// Conn implements engine.Dispatchers.
func (p *process) Conn(uint64) actor.Dispatcher { return lane{process: p} }

// Pinned implements engine.Dispatchers. The dispatchers of a stage are named stage.<id> or stage.<id>.<purpose>.
func (p *process) Pinned(name string) (actor.Dispatcher, func()) {
	l := lane{process: p}
	if rest, ok := strings.CutPrefix(name, "stage."); ok {
		l.stage, _, _ = strings.Cut(rest, ".")
	}
	return l, func() {}
}

func (p *process) schedule(s step) {
	p.world.steps.Schedule(func() {
		if !p.withhold(s) {
			s.run()
		}
	})
	select {
	case p.world.wake <- struct{}{}:
	default:
	}
}

func (p *process) withhold(s step) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.killed && !p.paused[s.stage] {
		return false
	}
	p.withheld = append(p.withheld, s)
	return true
}

// change calls f, which modifies killed or paused, and queues the withheld steps again.
func (p *process) change(f func()) {
	p.mu.Lock()
	f()
	steps := p.withheld
	p.withheld = nil
	p.mu.Unlock()
	for _, s := range steps {
		p.schedule(s)
	}
}

func (p *process) dead() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.killed
}

// WallMs implements engine.Clock.
func (p *process) WallMs() int64 { return p.world.clock.WallMs() }

// MonoUs implements engine.Clock.
func (p *process) MonoUs() int64 { return p.world.clock.MonoUs() }

// After implements engine.Clock. The timers of a killed process do not fire.
func (p *process) After(d time.Duration, f func()) engine.Timer {
	return p.world.clock.After(d, func() {
		if !p.dead() {
			f()
		}
	})
}
