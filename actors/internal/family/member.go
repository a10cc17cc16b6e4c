package family

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// member is one actor of a family. It is the actor's mailbox to the library, and the actor to the server's mailbox, so all messages pass
// through it twice: when they are posted and when they are delivered.
type member struct {
	actor.Mailbox
	family *Family

	// These fields are set while the actor is spawned.
	invoker     actor.MessageInvoker
	pid, parent *actor.PID
	number      int
	isRoot      bool
	release     func() // frees the dispatcher

	routers []*router // the children that are routers and have not terminated; the family's mutex guards it

	// These fields belong to the actor's turns.
	stopping, restarting    bool
	inSystemMessage, exited bool
	crashed                 bool          // the actor has panicked, and has not been restarted or resumed since
	timeout                 time.Duration // the receive timeout; 0 means none
	idleTimer               engine.Timer
	idleRound               int
}

// idle reports that a receive timeout has expired. It is obsolete if the timeout has been set again since that round.
type idle struct{ round int }

// unexpanded holds an actor.MessageBatch that the root expands in its own turn.
type unexpanded struct{ msg any }

// expand passes the messages of a batch to deliver, and then msg itself. The library's mailboxes do the same.
func expand(msg any, deliver func(any)) {
	if batch, ok := actor.UnwrapEnvelopeMessage(msg).(actor.MessageBatch); ok {
		for _, part := range batch.GetMessages() {
			expand(part, deliver)
		}
	}
	deliver(msg)
}

func (f *Family) newMember() actor.Mailbox {
	m := &member{family: f, release: func() {}}
	m.Mailbox = engine.NewMailbox(m.panicked)
	return m
}

// RegisterHandlers implements actor.Mailbox. It ignores the dispatcher of the props. On a real server each turn runs on a new goroutine:
// a pinned loop would cost every idle worker a goroutine and file descriptors.
func (m *member) RegisterHandlers(invoker actor.MessageInvoker, _ actor.Dispatcher) {
	m.invoker = invoker
	dispatcher := actor.NewDefaultDispatcher(throughput)
	if m.family.stepped {
		dispatcher, m.release = m.family.rt.Dispatchers.Pinned(m.family.name)
	}
	m.Mailbox.RegisterHandlers(m, dispatcher)
}

// PostUserMessage implements actor.Mailbox.
func (m *member) PostUserMessage(msg any) { expand(msg, m.post) }

func (m *member) post(msg any) {
	if m.family.closed.Load() {
		return
	}
	m.family.waiting.Add(1)
	m.Mailbox.PostUserMessage(msg)
	m.family.checkWaiting()
}

// PostSystemMessage implements actor.Mailbox.
func (m *member) PostSystemMessage(msg any) {
	if b, ok := msg.(binding); ok {
		if m.pid == nil { // props that pass through the family twice have two hooks
			m.pid, m.parent = b.ctx.Self(), b.ctx.Parent()
			m.family.join(m)
		}
		return
	}
	m.Mailbox.PostSystemMessage(msg)
	if t, ok := msg.(*actor.Terminated); ok && strings.HasSuffix(t.Who.GetId(), routerSuffix) {
		if r := m.routerOf(t.Who.Id); r != nil {
			r.terminate()
		}
	}
}

func (m *member) stop() { m.PostSystemMessage(&actor.Stop{}) }

// InvokeUserMessage implements actor.MessageInvoker.
func (m *member) InvokeUserMessage(msg any) {
	if _, drained := msg.(engine.Drained); drained {
		return // an ordinary actor does not expect this message
	}
	m.family.waiting.Add(-1)
	// The library keeps delivering until the last child has stopped, but it would never stop a child that is spawned in that time.
	if m.stopping || m.family.closed.Load() {
		if _, internal := msg.(idle); !internal {
			m.observe(m.pid.Id, msg, true)
		}
		if owner := m.family.owner.Load(); m.crashed && owner != nil {
			(*owner).Dropped(actor.UnwrapEnvelopeMessage(msg))
		}
		return
	}
	m.crashed = false
	switch msg := msg.(type) {
	case call:
		msg()
	case idle:
		if msg.round == m.idleRound {
			m.setTimeout(0)
			m.observe(m.pid.Id, &actor.ReceiveTimeout{}, false)
			m.invoker.InvokeUserMessage(&actor.ReceiveTimeout{})
		}
	case unexpanded:
		expand(msg.msg, m.receive)
	default:
		m.receive(msg)
	}
}

func (m *member) observe(to string, msg any, dropped bool) {
	if owner := m.family.owner.Load(); owner != nil {
		(*owner).Observed(to, actor.UnwrapEnvelopeMessage(msg), dropped)
	}
}

func (m *member) receive(msg any) {
	m.observe(m.pid.Id, msg, false)
	if observe, owner := m.family.rt.Metrics.StepObserver.Load(), m.family.owner.Load(); observe != nil && owner != nil {
		defer (*owner).Trace(*observe, m.pid.Id, actor.UnwrapEnvelopeMessage(msg))()
	}
	m.invoker.InvokeUserMessage(msg)
	if _, passive := actor.UnwrapEnvelopeMessage(msg).(actor.NotInfluenceReceiveTimeout); m.timeout > 0 && !passive {
		m.setTimeout(m.timeout)
	}
}

// InvokeSystemMessage implements actor.MessageInvoker.
func (m *member) InvokeSystemMessage(msg any) {
	switch msg.(type) {
	case *actor.Stop:
		if m.isRoot {
			m.family.Fail(errors.New("the actor stopped, but it must run until the server stops it"), nil)
		}
		m.stopping = true
	case *actor.Failure:
		if m.stopping {
			return // the child is being stopped too, and needs no supervision
		}
	}
	m.inSystemMessage = true
	defer func() { m.inSystemMessage = false }()
	if m.invoker.InvokeSystemMessage(msg); m.exited {
		m.family.awaitRouter(m.parent)
		m.invoker, m.parent = nil, nil // stale PIDs keep the member reachable
	}
}

// EscalateFailure implements actor.MessageInvoker.
func (m *member) EscalateFailure(reason, msg any) {
	if m.stopping {
		return
	}
	m.crashed = true
	m.invoker.EscalateFailure(reason, msg)
	m.family.awaitRouter(m.parent)
}

func (m *member) panicked(reason, msg any, stack []byte) {
	if err, ok := reason.(error); ok && errors.Is(err, errClosed) {
		return
	}
	if m.isRoot && m.family.Fail(fmt.Errorf("panic: %v", reason), stack) {
		return
	}
	if owner := m.family.owner.Load(); owner != nil {
		(*owner).Panicked(Panic{Actor: m.pid, Reason: reason, Message: actor.UnwrapEnvelopeMessage(msg), Stack: stack})
	}
}

// setTimeout restarts the receive timeout, or cancels it if d is 0.
func (m *member) setTimeout(d time.Duration) {
	if m.idleTimer != nil {
		m.idleTimer.Stop()
	}
	m.idleRound++
	m.timeout, m.idleTimer = d, nil
	if d > 0 {
		msg := idle{m.idleRound}
		m.idleTimer = m.family.After(d, func() { m.PostUserMessage(msg) })
	}
}

// exit is called after the actor has received Stopped.
func (m *member) exit() {
	m.exited = true
	m.release()
	m.family.leave(m)
}
