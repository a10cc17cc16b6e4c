package engine

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// setClock is a clock that a test sets. Its timers are real.
type setClock struct {
	Clock
	us atomic.Int64
}

func (c *setClock) MonoUs() int64 { return c.us.Load() + 1 }
func (c *setClock) WallMs() int64 { return c.us.Load()/1000 + 1 }

// oneDispatcher runs all actors on the same dispatcher.
type oneDispatcher struct{ actor.Dispatcher }

func (d oneDispatcher) Shared() actor.Dispatcher                 { return d.Dispatcher }
func (d oneDispatcher) Conn(uint64) actor.Dispatcher             { return d.Dispatcher }
func (d oneDispatcher) Pinned(string) (actor.Dispatcher, func()) { return d.Dispatcher, func() {} }

// caller is an actor that calls the functions that it receives.
type caller struct{}

func (caller) Receive(ctx actor.Context) {
	if f, ok := ctx.Message().(func(actor.Context)); ok {
		f(ctx)
	}
}

func newCaller() actor.Actor { return caller{} }

func inspectedRuntime() (*Runtime, *steps, *setClock) {
	d, clock := &steps{limit: 4}, &setClock{Clock: RealClock()}
	return NewRuntime(World{Clock: clock, Dispatchers: oneDispatcher{d}}), d, clock
}

func TestInspectTimesTurnsOnlyForAWhile(t *testing.T) {
	rt, d, clock := inspectedRuntime()
	pid := rt.System.Root.Spawn(rt.SharedProps("worker", newCaller))
	work := func(us int64) {
		rt.System.Root.Send(pid, func(actor.Context) { clock.us.Add(us) })
		d.settle()
	}
	work(100)
	if a := rt.Inspect(time.Second)[0]; a.BusyUs != 0 || a.Handled != 1 {
		t.Errorf("before the inspection: %+v", a)
	}
	work(300)
	clock.us.Add(time.Second.Microseconds())
	work(0)
	if rt.Inspected() {
		t.Error("the inspection has not ended")
	}
	work(500)
	if a := rt.Inspect(time.Second)[0]; a.BusyUs != 300 || a.Handled != 4 || a.Working != 0 {
		t.Errorf("after the inspection: %+v", a)
	}
}

// TestInspectFindsTheActorThatBlocksALoop inspects from within a call that started before any inspection.
func TestInspectFindsTheActorThatBlocksALoop(t *testing.T) {
	rt, d, _ := inspectedRuntime()
	victim := rt.System.Root.Spawn(rt.SharedProps("victim", newCaller))
	blocker := rt.System.Root.Spawn(rt.SharedProps("blocker", newCaller))
	d.settle()
	for range 10 { // more than one turn
		rt.System.Root.Send(victim, "message")
	}
	var seen []ActorInfo
	rt.System.Root.Send(blocker, func(ctx actor.Context) {
		ctx.Send(ctx.Self(), &messages.Requests{Items: make([]messages.Request, 7)})
		seen = rt.Inspect(time.Second)
	})
	d.settle()
	if a := seen[0]; a.Kind != "blocker" || a.Working != 1 || a.Mailbox != 1 || a.Waiting != 7 {
		t.Errorf("the blocking actor: %+v", a)
	}
	if a := seen[1]; a.Working != 0 || a.Mailbox == 0 || a.Handled+a.Mailbox != 10 {
		t.Errorf("the actor that waits for the loop: %+v", a)
	}
}

func TestInspectKeepsFailuresOfStoppedActors(t *testing.T) {
	rt, d, clock := inspectedRuntime()
	for _, text := range []string{"first", "second"} {
		clock.us.Add(5000)
		parent := rt.System.Root.Spawn(rt.SharedProps("parent", newCaller))
		rt.System.Root.Send(parent, func(ctx actor.Context) {
			ctx.Send(ctx.Spawn(rt.SharedPropsFor("child", 2, newCaller)), func(actor.Context) { panic(text) })
		})
		d.settle()
		rt.System.Root.Stop(parent)
		d.settle()
	}
	roots := rt.Inspect(time.Second)
	if len(roots) != 1 || len(roots[0].Children) != 1 || roots[0].Failures != 0 || len(rt.census.live) != 0 {
		t.Fatalf("the tree: %+v", roots)
	}
	a := roots[0].Children[0]
	if a.Member != 2 || a.Count != 0 || a.Handled != 2 || a.Failures != 2 || a.LastFailure != "second" || a.LastFailureMs != 11 {
		t.Errorf("the child: %+v", a)
	}
}
