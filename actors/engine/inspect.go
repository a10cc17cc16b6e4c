package engine

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine/metric"
	"github.com/troupekeeper/troupe/actors/internal/mailcodec"
	"github.com/troupekeeper/troupe/messages"
)

// ActorInfo describes the actors of one kind that have the same kind of parent. It outlives them, so its totals and its last failure
// survive restarts.
//
// Server plumbing: stages do not use it.
type ActorInfo struct {
	Kind   string
	Member messages.ServerID // see SharedPropsFor; otherwise 0
	Loop   string            // see metric.BusyTime

	Count   int   // running actors
	Working int   // those that are handling a message
	Mailbox int64 // messages that wait
	Waiting int64 // requests and transactions in those messages
	Handled int64 // messages since the server started
	BusyUs  int64 // time spent in turns that started during an inspection, including the current turns

	Failures      int64
	LastFailure   string // the text of the panic, which can contain private data
	LastFailureMs int64  // wall clock; 0 if there was none

	Children []ActorInfo // sorted by kind and member
}

// census knows the mailbox of every running actor, so that they can be inspected without sending them a message.
type census struct {
	// until is the end of the inspection in monotonic microseconds, or 0. Every turn reads it. The first turn after the end resets it, so
	// no timer is needed.
	until atomic.Int64
	_     [64]byte // keeps the lock out of the cache line of until

	mu    sync.Mutex
	live  map[*actor.PID]*mailbox
	roots map[groupKey]*group
}

type groupKey struct {
	kind   string
	member messages.ServerID
}

// group is the state behind an ActorInfo. The number of groups is bounded, because kinds and member ids are.
type group struct {
	rt     *Runtime
	busyUs atomic.Int64

	// The lock of the census guards these fields.
	info     ActorInfo // has the failures, and the messages of actors that have stopped
	children map[groupKey]*group
}

// neverInspected replaces census.until for a mailbox that belongs to no census.
var neverInspected atomic.Int64

// Track includes an actor with a mailbox from NewMailbox in Inspect. It must be called before the mailbox starts, and be followed by
// Untrack when the actor stops.
//
// Server plumbing: stages do not use it.
func (rt *Runtime) Track(box actor.Mailbox, self, parent *actor.PID, kind string) {
	rt.track(box.(*mailbox), self, parent, groupKey{kind: kind}, metric.LoopOwn)
}

func (rt *Runtime) track(m *mailbox, self, parent *actor.PID, key groupKey, loop string) {
	c := &rt.census
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.live == nil {
		c.live, c.roots = map[*actor.PID]*mailbox{}, map[groupKey]*group{}
	}
	siblings := c.roots
	if p := c.live[parent]; p != nil {
		siblings = p.group.children
	}
	if siblings[key] == nil {
		siblings[key] = &group{rt: rt, info: ActorInfo{Kind: key.kind, Member: key.member, Loop: loop}, children: map[groupKey]*group{}}
	}
	m.group, m.inspected = siblings[key], &c.until
	c.live[self] = m
}

// Untrack removes an actor that has stopped from Inspect, and releases its memory. It must be called in the actor's last turn.
//
// Server plumbing: stages do not use it.
func (rt *Runtime) Untrack(self *actor.PID) {
	c := &rt.census
	c.mu.Lock()
	defer c.mu.Unlock()
	if m := c.live[self]; m != nil {
		var last ActorInfo
		m.inspect(&last, 0)
		m.group.info.Handled += last.Handled
		delete(c.live, self)
		m.retire(rt.System, self)
	}
}

// groupOf returns the group of a running actor, or nil.
func (c *census) groupOf(self *actor.PID) *group {
	c.mu.Lock()
	defer c.mu.Unlock()
	if m := c.live[self]; m != nil {
		return m.group
	}
	return nil
}

// failed records a panic. It does nothing if g is nil.
func (g *group) failed(reason any) {
	if g == nil {
		return
	}
	text, now := fmt.Sprint(reason), g.rt.Clock.WallMs()
	g.rt.census.mu.Lock()
	defer g.rt.census.mu.Unlock()
	g.info.Failures++
	g.info.LastFailure, g.info.LastFailureMs = text, now
}

// Inspected reports whether Inspect has been called recently, so that measurements with a cost are wanted.
//
// Server plumbing: stages do not use it.
func (rt *Runtime) Inspected() bool { return rt.census.until.Load() != 0 }

// Inspect returns the supervision tree, and times every turn for the duration d from now. It sends no message and waits for no actor,
// so it works while actors are stuck, and does not change the order in which they run.
//
// Server plumbing: stages do not use it.
func (rt *Runtime) Inspect(d time.Duration) []ActorInfo {
	c, now := &rt.census, rt.Clock.MonoUs()
	c.until.Store(now + d.Microseconds())
	c.mu.Lock()
	defer c.mu.Unlock()
	running := map[*group]*ActorInfo{}
	for _, m := range c.live { // computes sums, so map order does not matter
		if running[m.group] == nil {
			running[m.group] = new(m.group.info)
		}
		m.inspect(running[m.group], now)
	}
	return describeGroups(c.roots, running)
}

func describeGroups(groups map[groupKey]*group, running map[*group]*ActorInfo) (list []ActorInfo) {
	byName := func(a, b groupKey) int { return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.member, b.member)) }
	for _, key := range slices.SortedFunc(maps.Keys(groups), byName) {
		g := groups[key]
		info := *cmp.Or(running[g], &g.info)
		info.BusyUs += g.busyUs.Load()
		info.Children = describeGroups(g.children, running)
		list = append(list, info)
	}
	return list
}

// maxInspected is the number of messages in one mailbox whose items are counted. It limits how long senders wait for the lock.
const maxInspected = 4096

// inspect adds the state of the mailbox to sum. Any goroutine may call it.
func (m *mailbox) inspect(sum *ActorInfo, now int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	length := m.length.Load()
	sum.Count++
	sum.Mailbox += length
	sum.Handled += max(m.taken+int64(len(m.user))-length, 0)
	if m.working {
		sum.Working++
	}
	if began := m.began.Load(); began != 0 {
		sum.BusyUs += max(now-began, 0)
	}
	// Queued messages do not change. The batch that the actor has taken belongs to its goroutine, and cannot be read.
	counted, items := m.user[:min(len(m.user), maxInspected)], 0
	for _, msg := range counted {
		items += itemsIn(msg)
	}
	if items > 0 {
		sum.Waiting += int64(items) * int64(len(m.user)) / int64(len(counted))
	}
}

// itemsIn returns the number of requests or transactions in a message.
func itemsIn(msg any) int {
	switch m := actor.UnwrapEnvelopeMessage(msg).(type) {
	case *mailcodec.Message:
		return m.Items
	case *messages.Requests:
		return len(m.Items)
	case *messages.Proposals:
		return len(m.Items)
	case *messages.Committed:
		return len(m.Items)
	case *messages.Deliveries:
		return len(m.Items)
	}
	return 0
}

// timedTurn is a turn during an inspection that lasts until the given time.
func (m *mailbox) timedTurn(until int64) {
	g, kind := m.group, m.busy.Kind
	began := g.rt.Clock.MonoUs()
	if began >= until {
		m.inspected.CompareAndSwap(until, 0)
	}
	m.began.Store(began)
	m.run()
	took := g.rt.Clock.MonoUs() - began
	m.began.CompareAndSwap(began, 0) // the next turn may have started on another goroutine
	g.busyUs.Add(took)
	if kind != nil {
		kind.Add(took)
	}
}
