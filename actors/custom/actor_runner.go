package custom

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// runner calls the methods of one instance of a stage, one at a time. It isn't an actor: an actor that hangs would keep its
// parent from stopping, and the next pipeline from being built. A runner that hangs is abandoned, and the number of its
// instance tells the wrapper to ignore its late results. While it hangs no other instance is started, so a stage that always
// hangs costs one goroutine.
//
// A stage has a goroutine of its own. But as long as a stage is quick, its batches are handled on the loop that all stages
// of the pipeline share: to wake another goroutine and to be woken by it costs more than most stages do. The loop is only
// lent (engine.Loop.Lend), so a call that doesn't return can't stop the pipeline.
type runner struct {
	dispatcher actor.Dispatcher
	release    func()
	exited     func()        // see hub.track; nil if the calls are not those of a stage
	tell       func(msg any) // sends to the wrapper
	rt         *engine.Runtime
	load       *loadMeter // nil if the calls are not those of a stage

	instance int
	mu       sync.Mutex
	queue    []func()
	running  bool // a call is running, on either goroutine
	ended    bool
	ctx      context.Context // see context; nil until the stage needs it
	cancel   context.CancelFunc

	loop          *engine.Loop // the pipeline's; nil: every call has the stage's own goroutine
	applying      func() bool  // reports whether the final stage is applying a transaction in steps; set if loop is
	clock         engine.Clock
	slow          int   // rises with slow calls on the loop and falls with quick ones
	separateUntil int64 // monotonic microseconds; until then every call has the stage's own goroutine

	stage   Stage       // used by one call at a time
	process ProcessFunc // set if the stage is a Consumer
	decoder *Env        // set if the stage is a Consumer that receives plain values
	host    *host       // replaces stage if the stage is an actor
	life    *lifetime   // nil if the calls are not those of a stage

	accepted atomic.Pointer[[]messages.Proposal] // see stage.Validation; nil at other hook points than BeforeProposal
	narrowed atomic.Pointer[matcher]             // see Env.Narrow; nil if only the Filter applies
}

// How quick a stage must be to be called on the loop. One slow call alone doesn't count: the thread may have lost its
// processor through no fault of the stage.
const (
	quickUs        = 250              // a call that takes longer is slow
	slowCall       = 4                // what it adds to slow; a quick call subtracts 1
	maxSlow        = 3 * slowCall     // from here on the stage has its own goroutine …
	slowAfterwards = maxSlow - 1      // … and after that time one slow call is enough
	separateUs     = 10 * 1000 * 1000 // … for so many microseconds
)

// callResult is what a runner tells its wrapper about a call.
type callResult struct {
	instance int
	kind     callKind
	items    []Item
	err      error // the stage has failed
	stack    []byte
}

type callKind uint8

const (
	callNew    callKind = iota // New has returned
	callHandle                 // Handle has returned
	callOther                  // another call has returned, perhaps with items that the stage had kept
	callEnd                    // the instance has ended, and its goroutine is free
)

// user returns the user's Stage or actor, which may implement the optional interfaces.
func (r *runner) user() any {
	if r.host != nil {
		return r.host.actor
	}
	return r.stage
}

// do queues a call that never overlaps another call into the stage or actor. The wrapper gets its result.
func (r *runner) do(kind callKind, f func() ([]Item, error)) {
	if r.host != nil {
		r.host.call(f)
		return
	}
	r.enqueue(kind, f)
}

// enqueue queues a call on the stage's own goroutine.
func (r *runner) enqueue(kind callKind, f func() ([]Item, error)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended {
		return
	}
	r.queue = append(r.queue, func() { r.call(kind, f) })
	r.schedule()
}

// handle calls the stage's Handle, on the loop if possible.
func (r *runner) handle(f func() ([]Item, error)) {
	if !r.onLoop(f) {
		r.do(callHandle, f)
	}
}

// onLoop makes a call on the pipeline's loop, and tells whether it could.
func (r *runner) onLoop(f func() ([]Item, error)) bool {
	r.mu.Lock()
	can := r.loop != nil && !r.running && !r.ended && r.clock.MonoUs() >= r.separateUntil
	r.running = r.running || can
	r.mu.Unlock()
	if !can {
		return false
	}
	lent := r.loop.Lend(func() {
		if r.applying() { // Env.Read would wait for the final stage, which needs the loop
			r.dispatcher.Schedule(func() {
				r.call(callHandle, f)
				r.run()
			})
			return
		}
		began := r.clock.MonoUs()
		r.call(callHandle, f)
		r.returned(began, r.clock.MonoUs())
	})
	if !lent {
		r.returned(0, 0)
	}
	return lent
}

// returned ends a call that was made on the loop. Calls that were queued meanwhile come next.
func (r *runner) returned(began, now int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now-began <= quickUs {
		r.slow = max(r.slow-1, 0)
	} else if r.slow += slowCall; r.slow >= maxSlow {
		r.slow, r.separateUntil = slowAfterwards, now+separateUs
	}
	r.running = false
	if len(r.queue) > 0 {
		r.schedule()
	}
}

func (r *runner) schedule() {
	if !r.running {
		r.running = true
		r.dispatcher.Schedule(r.run)
	}
}

func (r *runner) run() {
	for {
		r.mu.Lock()
		if len(r.queue) == 0 {
			r.running = false
			r.mu.Unlock()
			return
		}
		f := r.queue[0]
		r.queue = r.queue[1:]
		r.mu.Unlock()
		f()
	}
}

func (r *runner) call(kind callKind, f func() ([]Item, error)) {
	result := &callResult{instance: r.instance, kind: kind}
	if r.load != nil && r.rt.Inspected() {
		r.load.called(r.clock.MonoUs(), 1)
		defer func() { r.load.called(r.clock.MonoUs(), -1) }()
	}
	defer func() {
		if reason := recover(); reason != nil {
			result.err, result.stack = fmt.Errorf("panic: %v", reason), debug.Stack()
		}
		if result.err != nil || kind != callOther || len(result.items) > 0 {
			r.tell(result)
		}
	}()
	result.items, result.err = f()
	result.items = slices.Clone(result.items) // the next call may reuse the slice before the wrapper reads it
}

// end lets the present call finish and frees the goroutine. Calls that wait are dropped. With closing the stage's Close is
// called.
func (r *runner) end(closing bool) {
	if r.life != nil {
		r.life.end()
	}
	r.stop(closing)
}

// stop is like end, but leaves the instance's sessions open.
func (r *runner) stop(closing bool) {
	if !closing {
		r.untrack()
	}
	if r.host != nil {
		r.host.stop(!closing)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended {
		return
	}
	r.ended = true
	if r.cancel != nil {
		r.cancel()
	}
	r.queue = []func(){func() {
		defer func() {
			_ = recover()
			r.release()
			r.untrack()
			r.tell(&callResult{instance: r.instance, kind: callEnd})
		}()
		if c, ok := r.stage.(Closer); ok && closing {
			c.Close()
		}
	}}
	r.schedule()
}

func (r *runner) untrack() {
	if r.exited != nil {
		r.exited()
	}
}
