package family

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

const (
	// MaxMembers is the maximum number of actors in a family.
	MaxMembers = 16384
	// MaxWaiting is the maximum number of messages and timers that wait in a family, over all its members.
	MaxWaiting = 65536
	// StopTimeout is how long members have to stop in the library's order, parents first. Afterward each member is stopped directly.
	StopTimeout = time.Second

	throughput = 64
)

var errClosed = errors.New("cannot spawn an actor: its stage has stopped")

// Panic describes a panic in a member.
type Panic struct {
	Actor   *actor.PID
	Reason  any
	Message any // the message that the member was handling
	Stack   []byte
}

// Owner receives the events of a family, on any goroutine. Its methods must not block.
type Owner interface {
	// Observed reports a message that a member is about to handle or has dropped, or a response that is addressed to no actor.
	Observed(to string, msg any, dropped bool)
	// Trace passes the items of a message that a member is about to handle to the observer of a running trace.
	Trace(observe engine.StepObserver, to string, msg any) (end func())
	// Panicked reports a panic that does not fail the family, before the member's supervisor handles it.
	Panicked(p Panic)
	// Dropped reports a message that a member will never handle, because its supervisor has stopped it after a panic.
	Dropped(msg any)
	// Failed reports the first failure of a family that has not been stopped. stack is nil unless the root has panicked.
	Failed(err error, stack []byte)
	// Exited reports that the family has been stopped and has no members left. It is called once.
	Exited()
}

// Family is a root actor and its descendants. Any goroutine may use it.
type Family struct {
	rt      *engine.Runtime
	name    string
	owner   atomic.Pointer[Owner] // nil after Exited, because the stale PID of a member keeps the family reachable
	log     *slog.Logger
	stepped bool // a test or the simulation decides when actors run

	waiting atomic.Int64
	closed  atomic.Bool // messages are dropped, and no actor can be spawned

	mu       sync.Mutex
	guardian *actor.PID
	root     *member
	early    []any // messages for the root that arrived before Start
	members  map[*actor.PID]*member
	routers  map[string]*router // that have not terminated, by the names of their actors
	timers   map[*timer]struct{}
	spawned  int
	spawning bool // Start is creating the root
	failed   bool
	stopped  bool
	exited   bool
	sweep    engine.Timer
}

// New creates a family without a root. name becomes part of the names of its actors, and is the component in their log lines.
func New(rt *engine.Runtime, name string, owner Owner) *Family {
	_, loops := rt.Dispatchers.Shared().(*engine.Loop)
	f := &Family{
		rt: rt, name: name, stepped: !loops, log: newLogger(rt.LogLevel.Fixed(rt.Log).With().Str("component", name).Logger()),
		members: map[*actor.PID]*member{}, routers: map[string]*router{}, timers: map[*timer]struct{}{},
	}
	f.owner.Store(&owner)
	return f
}

// Start spawns the root. It does nothing if the family has been stopped.
func (f *Family) Start(root actor.Actor) {
	system := f.rt.System
	f.mu.Lock()
	if f.stopped {
		f.mu.Unlock()
		return
	}
	parent, _ := system.ProcessRegistry.Add(guardian{f}, f.name+system.ProcessRegistry.NextID())
	f.guardian, f.spawning = parent, true
	f.mu.Unlock()
	props := f.adopt(actor.PropsFromProducer(func() actor.Actor { return root }))
	if _, err := actor.DefaultSpawner(system, parent.Id+"/actor", props, guardianContext{system.Root, parent}); err != nil {
		f.Fail(fmt.Errorf("failed to spawn the actor: %w", err), nil)
	}
	// The lock is not held while posting, because a post can fail the family. Later messages join the queue until it is empty.
	for {
		f.mu.Lock()
		early, m := f.early, f.root
		f.early, f.spawning = nil, len(early) > 0
		f.mu.Unlock()
		if len(early) == 0 || m == nil {
			break
		}
		f.waiting.Add(-int64(len(early)))
		for _, msg := range early {
			m.PostUserMessage(msg)
		}
	}
	f.checkExit()
}

// member returns the member with the given PID, which must be the pointer that its context returns, or nil.
func (f *Family) member(pid *actor.PID) *member {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.members[pid]
}

// Send sends a message to the root. Before Start, the message waits. Send runs no code of the user, so the caller may hold a lock.
func (f *Family) Send(msg any) {
	if _, batch := actor.UnwrapEnvelopeMessage(msg).(actor.MessageBatch); batch {
		msg = unexpanded{msg}
	}
	f.mu.Lock()
	root := f.root
	if root != nil && !f.spawning {
		f.mu.Unlock()
		root.PostUserMessage(msg)
		return
	}
	if !f.stopped && !f.closed.Load() {
		f.early = append(f.early, msg)
		f.waiting.Add(1)
	}
	f.mu.Unlock()
	f.checkWaiting()
}

// call is a function that a member runs in place of Receive.
type call func()

// Call runs fn between two messages of the root. A panic in fn is a panic of the root.
func (f *Family) Call(fn func()) { f.Send(call(fn)) }

// Waiting returns the number of messages and timers that wait in the family.
func (f *Family) Waiting() int { return int(f.waiting.Load()) }

func (f *Family) checkWaiting() {
	if f.waiting.Load() > MaxWaiting {
		f.overflow(fmt.Errorf("more than %d messages and timers are waiting for the actor and its children: "+
			"send fewer messages, or wait for replies", MaxWaiting))
	}
}

func (f *Family) overflow(err error) {
	f.closed.Store(true)
	f.Fail(err, nil)
}

// Fail reports a failure to the owner, unless the family has already failed or been stopped. It returns whether it did.
func (f *Family) Fail(err error, stack []byte) bool {
	f.mu.Lock()
	first, owner := !f.failed && !f.stopped, f.owner.Load()
	f.failed = true
	f.mu.Unlock()
	if first {
		(*owner).Failed(err, stack)
	}
	return first
}

// Stop cancels the timers and tells the root to stop.
func (f *Family) Stop() {
	f.mu.Lock()
	if f.stopped {
		f.mu.Unlock()
		return
	}
	f.stopped, f.early = true, nil
	root, timers := f.root, slices.Collect(maps.Keys(f.timers))
	f.sweep = f.rt.Clock.After(StopTimeout, f.stopAll)
	f.mu.Unlock()
	for _, t := range timers {
		t.Stop()
	}
	if root != nil {
		root.stop()
	}
	f.checkExit()
}

// stopAll stops the members that a blocked ancestor has not stopped.
func (f *Family) stopAll() {
	f.closed.Store(true)
	f.mu.Lock()
	members := slices.SortedFunc(maps.Values(f.members), func(a, b *member) int { return cmp.Compare(a.number, b.number) })
	f.mu.Unlock()
	for _, m := range members {
		m.stop()
		m.stopRouters()
	}
}

// join adds a member that is being spawned.
func (f *Family) join(m *member) {
	f.mu.Lock()
	f.spawned++
	m.number, m.isRoot = f.spawned, f.root == nil
	if m.isRoot {
		f.root = m
	}
	f.members[m.pid] = m
	if m.isRoot {
		f.rt.Track(m.Mailbox, m.pid, nil, f.name)
	} else { // all descendants form one group, because their number and depth are up to the user
		f.rt.Track(m.Mailbox, m.pid, f.root.pid, f.name+"/children")
	}
	tooMany, late := len(f.members) > MaxMembers, m.isRoot && f.stopped
	f.mu.Unlock()
	if tooMany {
		f.overflow(fmt.Errorf("the actor has more than %d descendants: stop children that have finished, or use a pool", MaxMembers))
	}
	if late || f.closed.Load() {
		m.stop()
	}
}

// leave removes a member that has stopped.
func (f *Family) leave(m *member) {
	f.rt.Untrack(m.pid)
	f.mu.Lock()
	delete(f.members, m.pid)
	f.mu.Unlock()
	f.checkExit()
}

func (f *Family) checkExit() {
	f.mu.Lock()
	exit := f.stopped && !f.exited && !f.spawning && len(f.members) == 0
	f.exited = f.exited || exit
	parent, sweep := f.guardian, f.sweep
	f.mu.Unlock()
	if !exit {
		return
	}
	f.closed.Store(true)
	sweep.Stop()
	if parent != nil {
		f.rt.System.ProcessRegistry.Remove(parent)
	}
	(*f.owner.Swap(nil)).Exited()
}

// guardian is the parent of the root. It is a process without a mailbox, so it needs no goroutine and cannot be flooded.
type guardian struct{ family *Family }

// SendUserMessage implements actor.Process.
func (g guardian) SendUserMessage(pid *actor.PID, msg any) {
	g.family.rt.System.DeadLetter.SendUserMessage(pid, msg)
}

// SendSystemMessage implements actor.Process.
func (g guardian) SendSystemMessage(_ *actor.PID, msg any) {
	if failure, ok := msg.(*actor.Failure); ok {
		g.family.Fail(fmt.Errorf("the actor escalated a failure: %v", failure.Reason), nil)
	}
}

// Stop implements actor.Process.
func (guardian) Stop(*actor.PID) {}

// guardianContext makes the guardian the parent of a spawned actor.
type guardianContext struct {
	*actor.RootContext
	self *actor.PID
}

// Self implements actor.SpawnerContext.
func (c guardianContext) Self() *actor.PID { return c.self }
