package engine

import (
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine/metric"
	"github.com/troupekeeper/troupe/actors/internal/mailcodec"
)

// Drained is delivered to an actor as its next message when its queue has become empty after at least one message. This is
// where the actor does once what would be wasteful for each message: fsync, write to a socket, pass a batch on. So batches
// grow with the load, and no timer is needed.
type Drained struct{}

// Continue is a message that an actor sends to itself for the next step of long work. Its turn ends with that step.
type Continue struct{}

// drained is allocated once.
var drained any = Drained{}

// mailbox is a queue that senders append to under a mutex, and that the receiver takes as a whole. Unlike the library's
// mailboxes it tells its actor when it is Drained, while no other message can be handled, and it keeps the rest of a batch
// when the actor panics on a message.
type mailbox struct {
	mu        sync.Mutex
	user      []any
	sys       []any
	scheduled bool  // guarded by mu: run is queued or running, or Start has not been called yet
	working   bool  // guarded by mu: a turn has taken a message, and has not ended
	encodes   bool  // constant: user and batch hold each message as a *mailcodec.Message
	taken     int64 // guarded by mu: messages that swap has taken so far

	group     *group        // nil if the actor is not tracked
	inspected *atomic.Int64 // see census.until
	began     atomic.Int64  // start of the current turn if it is timed; otherwise 0

	sysWaiting atomic.Bool
	length     atomic.Int64

	// The rest belongs to the goroutine that runs the mailbox.
	batch      []any
	next       int
	suspended  bool
	stopping   bool // Stop has been handled
	signal     bool // a message was handled since the last Drained
	invoker    actor.MessageInvoker
	dispatcher actor.Dispatcher
	resume     func() // nil: a turn goes on behind Drained; otherwise this makes another one of the rest
	onPanic    func(reason, message any, stack []byte)
	track      func(actor.Context) // adds the actor to the census; may be nil
	runFunc    func()
	againFunc  func() // the turn after one that ended with messages left; nil until it is needed
	busy       metric.BusyMeter
}

// newMailbox makes a mailbox. onPanic is called for each panic, before supervision handles it; it may be nil.
func newMailbox(onPanic func(reason, message any, stack []byte)) *mailbox {
	m := &mailbox{onPanic: onPanic, scheduled: true, inspected: &neverInspected}
	m.runFunc = m.turn
	return m
}

// NewMailbox returns the server's mailbox for an actor whose props are built elsewhere. onPanic is called for each panic of the actor,
// before supervision handles it.
func NewMailbox(onPanic func(reason, message any, stack []byte)) actor.Mailbox {
	return newMailbox(onPanic)
}

// PostUserMessage queues a message.
func (m *mailbox) PostUserMessage(message any) {
	if m.encodes {
		items := itemsIn(message) // Encode may recycle the batch
		encoded := mailcodec.Encode(message)
		encoded.Items = items
		message = encoded
	}
	m.length.Add(1)
	m.mu.Lock()
	m.user = append(m.user, message)
	m.schedule()
}

// PostSystemMessage queues a message of the library, which overtakes the actor's messages.
func (m *mailbox) PostSystemMessage(message any) {
	m.mu.Lock()
	m.sys = append(m.sys, message)
	m.sysWaiting.Store(true)
	m.schedule()
}

// schedule unlocks mu, and starts run if it isn't running.
func (m *mailbox) schedule() {
	start := !m.scheduled
	m.scheduled = true
	m.mu.Unlock()
	if start {
		m.dispatcher.Schedule(m.runFunc)
	}
}

// RegisterHandlers is called by the library once, before Start.
func (m *mailbox) RegisterHandlers(invoker actor.MessageInvoker, dispatcher actor.Dispatcher) {
	m.invoker, m.dispatcher = invoker, dispatcher
	if m.track != nil {
		m.track(invoker.(actor.Context)) // the library passes the actor's context
	}
	if brief, ok := dispatcher.(*briefDispatcher); ok {
		m.resume = brief.resume
	}
}

// Start is called by the library when the actor is complete. The library publishes the actor's name before it calls RegisterHandlers
// and posts Started, so other goroutines can post earlier. Their messages wait until now, and are delivered after Started.
func (m *mailbox) Start() {
	m.mu.Lock()
	for i, msg := range m.sys {
		if _, started := msg.(*actor.Started); started {
			copy(m.sys[1:], m.sys[:i])
			m.sys[0] = msg
			break
		}
	}
	m.mu.Unlock()
	m.dispatcher.Schedule(m.runFunc)
}

// UserMessageCount is the number of messages that wait.
func (m *mailbox) UserMessageCount() int { return int(m.length.Load()) }

// turn calls run. It measures every turn during an inspection, and a sample of them otherwise.
func (m *mailbox) turn() {
	if until := m.inspected.Load(); until != 0 {
		m.timedTurn(until)
		return
	}
	kind, began := m.busy.Kind, m.busy.Begin()
	m.run() // behind it the mailbox may have its next turn already
	kind.Ended(began)
}

// run handles messages until there are none left, or until it is another actor's turn.
func (m *mailbox) run() {
	var current any
	defer func() {
		if reason := recover(); reason != nil {
			m.group.failed(reason)
			if m.onPanic != nil {
				m.onPanic(reason, current, debug.Stack())
			}
			m.invoker.EscalateFailure(reason, current)
			m.dispatcher.Schedule(m.runFunc) // still scheduled: the message that suspends this actor waits among the system messages
		}
	}()
	for range m.dispatcher.Throughput() {
		if m.sysWaiting.Load() {
			current = m.takeSystem()
			m.handleSystem(current)
			continue
		}
		if m.suspended {
			if m.rest() {
				return
			}
			continue
		}
		if m.next < len(m.batch) {
			current = m.batch[m.next]
			m.batch[m.next] = nil
			m.next++
			m.signal = true
			m.length.Add(-1)
			if m.encodes {
				current = current.(*mailcodec.Message).Decode()
			}
			m.invoker.InvokeUserMessage(current)
			if _, step := current.(Continue); step {
				break
			}
			continue
		}
		if m.swap() {
			continue
		}
		if m.signal {
			m.signal = false
			current = drained
			m.invoker.InvokeUserMessage(drained)
			if m.resume != nil {
				m.resume()
				return
			}
			continue
		}
		if m.rest() {
			return
		}
	}
	m.yield()
}

// yield ends a turn that has messages left. An actor that only waits for its loop must not count as working, or it would appear to be
// stuck together with the actor that blocks the loop.
func (m *mailbox) yield() {
	if m.resume != nil { // a briefDispatcher accepts only one function
		m.dispatcher.Schedule(m.runFunc)
		return
	}
	if m.againFunc == nil {
		m.againFunc = func() {
			m.setWorking(true)
			m.turn()
		}
	}
	m.setWorking(false)
	m.dispatcher.Schedule(m.againFunc)
}

func (m *mailbox) setWorking(working bool) {
	m.mu.Lock()
	m.working = working
	m.mu.Unlock()
}

// swap takes everything that was queued meanwhile.
func (m *mailbox) swap() bool {
	if m.length.Load() == 0 {
		return false // whoever posts counts first, and rest looks again
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.batch, m.user = m.user, m.batch[:0]
	m.taken += int64(len(m.batch))
	m.working = true
	if cap(m.user) > shrinkAbove {
		m.user = nil // frees the memory of a burst
	}
	m.next = 0
	return len(m.batch) > 0
}

// shrinkAbove is the capacity above which an empty queue is freed.
const shrinkAbove = 4096

// rest marks the mailbox idle unless something has come meanwhile.
func (m *mailbox) rest() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.sys) > 0 || (!m.suspended && len(m.user) > 0) {
		return false
	}
	m.scheduled, m.working = false, false
	return true
}

func (m *mailbox) takeSystem() any {
	m.mu.Lock()
	defer m.mu.Unlock()
	msg := m.sys[0]
	m.sys, m.working = m.sys[1:], true
	if len(m.sys) == 0 {
		m.sys = nil
		m.sysWaiting.Store(false)
	}
	return msg
}

func (m *mailbox) handleSystem(msg any) {
	switch msg.(type) {
	case *actor.SuspendMailbox:
		_, stopped := m.invoker.(*tombstone)
		m.suspended = !stopped
	case *actor.ResumeMailbox:
		m.suspended = false
	case *actor.Stop:
		m.stopping = true
		m.invoker.InvokeSystemMessage(msg)
	case *actor.Restart:
		if !m.stopping { // the library would revive the actor
			m.invoker.InvokeSystemMessage(msg)
		}
	default:
		m.invoker.InvokeSystemMessage(msg)
	}
}

// retire releases an actor that has stopped. Every PID caches its actor's mailbox, and stale PIDs remain in other actors and in the
// library's lists of children. Senders read none of the fields that change here without the lock.
func (m *mailbox) retire(system *actor.ActorSystem, self *actor.PID) {
	t := &tombstone{system: system, self: self}
	if _, direct := m.invoker.(actor.Context); !direct {
		t.wrapper = m.invoker
	}
	m.invoker, m.suspended = t, false // a suspended mailbox would keep its messages
	m.mu.Lock()
	defer m.mu.Unlock()
	m.batch, m.next = slices.Clone(m.batch[m.next:]), 0 // frees the unused capacity
	m.user = slices.Clone(m.user)
}

// tombstone replaces a stopped actor, for the messages that were queued or being sent when it stopped. Later ones are dead letters.
type tombstone struct {
	system  *actor.ActorSystem
	self    *actor.PID
	wrapper actor.MessageInvoker // the wrapper of a custom actor, which accounts for dropped messages; otherwise nil
}

// InvokeSystemMessage implements actor.MessageInvoker.
func (t *tombstone) InvokeSystemMessage(message any) {
	if watch, ok := message.(*actor.Watch); ok {
		watcher, _ := t.system.ProcessRegistry.Get(watch.Watcher)
		watcher.SendSystemMessage(watch.Watcher, &actor.Terminated{Who: t.self})
	}
}

// InvokeUserMessage implements actor.MessageInvoker.
func (t *tombstone) InvokeUserMessage(message any) {
	if t.wrapper != nil {
		t.wrapper.InvokeUserMessage(message)
	}
}

// EscalateFailure implements actor.MessageInvoker.
func (*tombstone) EscalateFailure(_, _ any) {}

var _ actor.Mailbox = (*mailbox)(nil)

// Inbox shows an actor whether messages wait for it.
type Inbox struct{ box atomic.Pointer[mailbox] }

// Empty tells whether the actor has taken every message that was sent to it.
func (i *Inbox) Empty() bool {
	box := i.box.Load()
	return box != nil && box.length.Load() == 0
}

// InboxProps are PropsOn for one actor, whose mailbox the inbox shows.
func (rt *Runtime) InboxProps(inbox *Inbox, name string, d actor.Dispatcher, producer func() actor.Actor) *actor.Props {
	return rt.propsWith(groupKey{kind: name}, d, nil, inbox, producer)
}
