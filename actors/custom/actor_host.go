package custom

import (
	"errors"
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/family"
)

// host connects one instance of a Spec.Actor stage to its wrapper. The user's goroutines call it, so it filters and collects their
// releases: however often they call Release, at most one message waits for the wrapper, which shares its loop with the pipeline.
type host struct {
	spec        *Active
	env         *Env
	directory   *directory
	family      *family.Family
	exited      func()       // see hub.track
	actor       actor.Actor  // set before the family starts
	running     atomic.Int32 // the parts that have not exited: the family and the call to Spec.Actor
	submitted   atomic.Int32 // operations of the stage's own session that have no answer yet
	stopped     atomic.Bool
	history     *family.History
	unsubscribe func() // ends the subscription to dead letters

	mu       sync.Mutex
	held     map[uint64]uint64 // the wrapper's sequence number of each unreleased item, by ticket; nil after the instance has stopped
	released []Item            // items that the wrapper has not collected yet
}

// tickets numbers the items that actors receive. A wrapper's sequence numbers would repeat in other stages and later pipelines.
var tickets atomic.Uint64

// itemsReleased tells the wrapper to collect the released items of an instance.
type itemsReleased struct{}

// startActor creates the actor of a new instance. The instance is up when the actor has handled Started.
func (a *wrapperActor) startActor(env *Env) {
	r := env.runner
	h := &host{spec: a.stage, env: env, directory: directoryOf(a.env), held: map[uint64]uint64{}}
	h.family = family.New(a.env.Runtime, "stage."+a.stage.ID, h)
	h.history = family.HistoryOf(a.env.Runtime, a.stage.ID)
	subscription := a.env.System.EventStream.Subscribe(h.deadLetter)
	h.unsubscribe = func() { env.env.System.EventStream.Unsubscribe(subscription) }
	h.running.Store(1)
	h.exited = hubOf(a.env.Runtime).track(a.stage)
	r.host = h
	h.family.Call(func() { r.tell(&callResult{instance: r.instance, kind: callNew}) })
	blocked := h.directory.open(h)
	r.enqueue(callOther, func() ([]Item, error) {
		if blocked >= maxInstances {
			return nil, fmt.Errorf("cannot start the actor: %d earlier instances are still blocked in a call; "+
				"add a timeout to that call, or restart the server", blocked)
		}
		return nil, h.create()
	})
}

func (h *host) create() (err error) {
	if h.running.Add(1) == 1 {
		return nil // the instance has already exited
	}
	defer h.Exited()
	if h.actor, err = h.spec.Actor(h.env); err != nil {
		return err
	}
	if h.actor == nil {
		return errors.New("Spec.Actor returned a nil actor")
	}
	h.family.Start(h.actor)
	return nil
}

// stop stops the instance without waiting for it.
func (h *host) stop(failed bool) {
	h.stopped.Store(true)
	h.unsubscribe()
	h.mu.Lock()
	h.held, h.released = nil, nil
	h.mu.Unlock()
	if failed {
		h.exited()
	}
	h.directory.close(h, failed)
	h.family.Stop()
}

// deliver sends a batch to the actor.
func (h *host) deliver(batch []Item) {
	ticket := tickets.Add(uint64(len(batch)))
	h.mu.Lock()
	for i := range batch {
		h.held[ticket], batch[i].seq = batch[i].seq, ticket
		ticket--
	}
	h.mu.Unlock()
	h.family.Send(&Batch{Items: batch})
}

// release passes the results of items to the wrapper.
func (h *host) release(items []Item) {
	h.mu.Lock()
	before := len(h.released)
	for _, item := range items {
		if seq, ok := h.held[item.seq]; ok {
			delete(h.held, item.seq)
			item.seq = seq
			item.noteRelease()
			if !item.lacksResult() {
				item.calls = nil // a call after the release does not count
			}
			h.released = append(h.released, item)
		}
	}
	h.recordRelease(items, len(h.released)-before)
	first := before == 0 && len(h.released) > 0
	h.mu.Unlock()
	if first {
		h.env.runner.tell(itemsReleased{})
	}
}

// collect returns the items that have been released since the last call.
func (h *host) collect() []Item {
	h.mu.Lock()
	defer h.mu.Unlock()
	items := h.released
	h.released = nil
	return items
}

// call runs a callback between two messages of the actor, and releases the items that it returns.
func (h *host) call(f func() ([]Item, error)) {
	h.family.Call(func() {
		items, err := f()
		if h.release(items); err != nil {
			h.family.Fail(err, nil)
		}
	})
}

// submit counts an operation of the stage's own session, and returns its callback. If too many operations have no answer, it fails the
// stage and returns nil.
func (h *host) submit(done func(Answer) []Item) func(Answer) []Item {
	if h.submitted.Add(1) > MostHeld {
		h.family.Fail(fmt.Errorf("the actor has submitted more than %d operations that have no answer yet: wait for answers", MostHeld), nil)
		return nil
	}
	return func(answer Answer) []Item {
		if h.submitted.Add(-1); done == nil {
			return nil
		}
		return done(answer)
	}
}

// Failed implements family.Owner.
func (h *host) Failed(err error, stack []byte) {
	r := h.env.runner
	r.tell(&callResult{instance: r.instance, kind: callOther, err: err, stack: stack})
}

// Exited implements family.Owner.
func (h *host) Exited() {
	if h.running.Add(-1) == 0 {
		h.directory.exited(h)
		h.exited()
	}
}

// Panicked implements family.Owner.
func (h *host) Panicked(p family.Panic) {
	h.env.Counter("child_panics").Inc()
	engine.Limited(h.env.env.Runtime).On(&h.env.Log, zerolog.ErrorLevel, "panic in stage "+h.spec.ID).Str("child", p.Actor.Id).
		Str("message_type", fmt.Sprintf("%T", p.Message)).Bytes("stack", p.Stack).Msgf("an actor of stage %s panicked: %v", h.spec.ID, p.Reason)
	h.Dropped(p.Message)
}

// Dropped implements family.Owner. The items in the message would never be released, so the policy settles them without waiting for
// the limit.
func (h *host) Dropped(msg any) {
	lost := itemsOf(msg)
	if _, resumes := h.actor.(Resumer); resumes && h.spec.Place == AfterCommit && len(lost) > 0 {
		// Skipping the transaction would break the promise that a Resumer misses none.
		h.family.Fail(errors.New("a child of the actor panicked before it released a transaction"), nil)
		return
	}
	h.release(lost)
}

// itemsOf returns an abandoned item for each item in a message.
func itemsOf(msg any) (list []Item) {
	eachItem(reflect.Indirect(reflect.ValueOf(msg)), true, func(item reflect.Value) {
		list = append(list, Item{seq: item.FieldByName("seq").Uint(), verdict: abandoned})
	})
	return list
}

// eachItem visits the items in v. It follows no pointer except one to an item, because other goroutines may be using the data behind it.
func eachItem(v reflect.Value, inSlices bool, visit func(item reflect.Value)) {
	if !v.IsValid() {
		return
	}
	itemType := reflect.TypeFor[Item]()
	isItem := func(t reflect.Type) bool { return t == itemType || t == reflect.PointerTo(itemType) }
	switch t := v.Type(); {
	case t == itemType:
		visit(v)
	case isItem(t):
		eachItem(v.Elem(), inSlices, visit)
	case inSlices && t.Kind() == reflect.Slice && isItem(t.Elem()):
		items := v.Slice(0, v.Len()) // keeps its length, even if the sender still changes the original
		for i := range items.Len() {
			eachItem(items.Index(i), inSlices, visit)
		}
	case t.Kind() == reflect.Struct:
		for i := range v.NumField() {
			eachItem(v.Field(i), inSlices, visit)
		}
	}
}

// feedActor gives the actor all items that it has room for. Unlike a Stage, it gets the next batch before it has handled the last one.
func (a *wrapperActor) feedActor(h *host) {
	for now := a.env.Clock.MonoUs(); ; {
		batch := a.nextBatch(now)
		if batch == nil {
			return
		}
		if err := a.core.handled(nil); err != nil {
			panic(err)
		}
		a.stats.Shown.Add(int64(len(batch)))
		h.deliver(batch)
	}
}
