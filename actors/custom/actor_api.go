package custom

import (
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// Batch is the message that delivers the next items, in order, to the actor that Spec.Actor has created. The actor owns the slice. The
// actor or one of its children must pass each item to Env.Release within the stage's limit. Further batches arrive in the meantime,
// until the stage holds as many items as its Concurrency allows.
//
// If a child panics while it handles a message that contains items, the stage's FailurePolicy is applied to those items immediately, and
// the child's supervisor handles the failure. If the supervisor stops the child, the policy also applies to the items in its mailbox.
// The server finds the items if the message is an Item, a slice of items or a struct with such fields, or a pointer to one of these.
type Batch struct{ Items []Item }

// Release lets items continue, or fail if Reject was called on them. The items may be released in any order and from any goroutine; the
// server restores their order. Only the first release of an item counts. Release ignores an item that has already been released, that
// the server has settled after a failure, or that belongs to another stage or an earlier instance.
//
// A Stage may also call Release, instead of returning the items from Env.Run. It must keep the order that Stage.Handle describes.
func (e *Env) Release(items ...Item) {
	if h := e.runner.host; h != nil {
		h.release(items)
		return
	}
	items = append([]Item(nil), items...)
	e.Run(func() []Item { return items })
}

// SendAfter sends msg to an actor once, after the time d on the server's clock, which a test can control. To repeat a timer, call
// SendAfter again when the message arrives. The timer is canceled when the stage stops or fails.
func (e *Env) SendAfter(d time.Duration, to *actor.PID, msg any) engine.Timer {
	root := e.env.System.Root
	if h := e.runner.host; h != nil {
		return h.family.After(d, func() { root.Send(to, msg) })
	}
	return e.After(d, func() []Item { root.Send(to, msg); return nil })
}

// The errors of Env.Send and Env.Request.
var (
	// ErrUnknownActor means that this server has no stage with that ID, or that the stage was not created with Spec.Actor.
	ErrUnknownActor = errors.New("this server has no stage actor with that ID")
	// ErrActorOff means that the stage does not run in this server's current role.
	ErrActorOff = errors.New("the actor does not run in this server's role")
	// ErrActorFailed means that the stage has failed and has not been restarted yet.
	ErrActorFailed = errors.New("the actor has failed and is waiting to be restarted")
	// ErrActorBusy means that too many messages are waiting for the actor and its children.
	ErrActorBusy = errors.New("too many messages are waiting for the actor")
)

// Send sends msg to the actor of the stage with the given ID on this server. It never blocks. If the actor is starting, it receives the
// message after Started. Messages from one goroutine or actor arrive in order and at most once: those that are waiting when the receiver
// fails or stops are lost. The error wraps ErrUnknownActor, ErrActorOff, ErrActorFailed or ErrActorBusy, and means that the message was
// not sent.
//
// An actor is busy while 16,384 messages are waiting.
func (e *Env) Send(id string, msg any) error {
	if err := directoryOf(e.env).send(id, msg); err != nil {
		err = fmt.Errorf("failed to send %T to stage %s: %w", actor.UnwrapEnvelopeMessage(msg), id, err)
		if errors.Is(err, ErrUnknownActor) { // no retry can succeed
			e.report(fmt.Errorf("%w: %w", err, warning("check the ID, unless that stage is optional")))
		}
		return err
	}
	return nil
}

// Request is like Send, but the receiver's ctx.Respond sends a reply to replyTo, which is usually ctx.Self() or the PID of a future.
func (e *Env) Request(id string, msg any, replyTo *actor.PID) error {
	return e.Send(id, &actor.MessageEnvelope{Message: msg, Sender: replyTo})
}
