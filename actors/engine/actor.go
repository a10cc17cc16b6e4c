package engine

import (
	"fmt"
	"iter"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// StepRunner stands between an actor's mailbox and its handler, and lets the handler work on a long message in short steps, between which
// the other actors of the loop run. The zero value is ready for use.
//
// The handler is a coroutine that runs only during the actor's turn, so its code stays sequential and deterministic. Messages are handled
// one at a time and in order, except those that the handler takes with Offer. A message whose handling has started is finished before the
// actor stops, unless the handler abandons it.
type StepRunner struct {
	resume func() (struct{}, bool) // nil unless a coroutine exists
	stop   func()
	yield  func(struct{}) bool
	aside  func(done func()) // starts the work that the paused handler waits for; usually nil

	backlog []envelope
	drains  bool // the backlog contains engine.Drained
	offered int  // messages at the start of the backlog that Offer has passed
	arrived int  // messages since the last step
	quota   int  // messages that the current step may still handle
}

// backlogStep is the number of messages by which one step shortens the backlog.
const backlogStep = 64

// envelope is the context of a message that is handled after its delivery.
type envelope struct {
	actor.Context
	message any
	sender  *actor.PID
}

func (e *envelope) Message() any       { return e.message }
func (e *envelope) Sender() *actor.PID { return e.sender }

func (e *envelope) Respond(response any) {
	if e.sender != nil {
		e.Send(e.sender, response)
	}
}

// Paused reports whether a handler has paused or postponed messages remain. The actor must then pass every message to Receive.
func (r *StepRunner) Paused() bool { return r.resume != nil }

// Receive calls handle for the current message, which may call Pause. If an earlier message is still being handled, the call is postponed.
// It costs about as much as a write, so an actor calls its handler directly for a message that is known to be short.
func (r *StepRunner) Receive(ctx actor.Context, handle func(actor.Context)) {
	switch msg := ctx.Message().(type) {
	case *actor.Stopping, *actor.Restarting:
		defer handle(ctx)
		if r.backlog = nil; r.Paused() {
			r.stop()
		}
	case Continue:
		r.step(ctx)
	default:
		r.backlog = append(r.backlog, envelope{ctx, msg, ctx.Sender()})
		r.arrived++
		if !r.Paused() {
			r.resume, r.stop = iter.Pull(func(yield func(struct{}) bool) { r.run(handle, yield) })
			r.step(ctx)
		}
	}
}

func (r *StepRunner) step(ctx actor.Context) {
	r.quota, r.arrived = backlogStep+r.arrived, 0
	if _, paused := r.resume(); !paused {
		return
	}
	if !r.drains { // the mailbox is never empty while a handler pauses
		r.backlog = append(r.backlog, envelope{Context: ctx, message: Drained{}})
		r.drains = true
	}
	if r.aside == nil {
		ctx.Send(ctx.Self(), Continue{})
		return
	}
	self, root := ctx.Self(), ctx.ActorSystem().Root
	r.aside(func() { root.Send(self, Continue{}) })
}

func (r *StepRunner) run(handle func(actor.Context), yield func(struct{}) bool) {
	defer func() {
		*r = StepRunner{}
		if reason := recover(); reason != nil { // the mailbox would log only its own stack
			panic(fmt.Sprintf("%v\n%s", reason, debug.Stack()))
		}
	}()
	for r.yield = yield; len(r.backlog) > 0; {
		next := r.backlog[0]
		r.backlog[0], r.backlog = envelope{}, r.backlog[1:]
		r.offered = max(r.offered-1, 0)
		if _, drained := next.message.(Drained); drained {
			r.drains = false
		}
		handle(&next)
		if r.quota--; r.quota <= 0 && len(r.backlog) > 0 {
			r.Pause()
		}
	}
}

// Pause ends the actor's turn, and returns in its next one. The caller must hold no lock. Pause returns immediately if the handler was
// not called by Receive, or if the actor is stopping.
func (r *StepRunner) Pause() {
	if r.yield != nil && !r.yield(struct{}{}) {
		r.yield = nil
	}
}

// Aside is like Pause, but returns only after f has run. It is for work that cannot be divided, such as a large allocation. f may run in
// parallel with the actors on d, including this one.
func (r *StepRunner) Aside(d actor.Dispatcher, f func()) {
	once := sync.OnceFunc(f)
	var finished atomic.Bool
	r.aside = func(done func()) {
		RunLong(d, func() {
			defer done()
			defer finished.Store(true)
			defer func() { _ = recover() }() // the second call repeats the panic
			once()
		})
	}
	r.Pause()
	for r.aside = nil; r.yield != nil && !finished.Load(); { // the actor may send itself engine.Continue for other work too
		r.Pause()
	}
	once() // if the actor could not pause, this runs f or waits for it
}

// Await is like Pause, but the actor takes no turn for the handler until it is notified. Await passes the function that notifies it to
// subscribe. The result is false if the handler could not pause.
func (r *StepRunner) Await(subscribe func(notify func())) bool {
	r.aside = subscribe
	r.Pause()
	r.aside = nil
	return r.yield != nil
}

// Offer calls take for the postponed messages that it has not offered yet, in order, and removes those for which it returns true.
func (r *StepRunner) Offer(take func(msg any) bool) {
	if r.offered < len(r.backlog) {
		r.offered += len(slices.DeleteFunc(r.backlog[r.offered:], func(e envelope) bool { return take(e.message) }))
		r.backlog = r.backlog[:r.offered]
	}
}

// OfferAgain makes the next Offer start with the oldest postponed message.
func (r *StepRunner) OfferAgain() { r.offered = 0 }

// DefaultStepSize is the number of operations in a step, which then takes less than a millisecond. A read waits for one step in each stage
// that it passes.
const DefaultStepSize = 512
