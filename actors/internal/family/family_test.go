package family

import (
	"fmt"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
)

// events is an Owner that reports to a test.
type events chan string

func (e events) Panicked(p Panic)           { e <- fmt.Sprintf("panic in %T", p.Message) }
func (e events) Observed(string, any, bool) {}

func (e events) Trace(engine.StepObserver, string, any) func() { return func() {} }
func (e events) Dropped(any)                                   {}
func (e events) Failed(err error, _ []byte)                    { e <- err.Error() }
func (e events) Exited()                                       { e <- "exited" }

// expect waits for the given events, in any order.
func (e events) expect(t *testing.T, want ...string) {
	t.Helper()
	missing := map[string]int{}
	for _, event := range want {
		missing[event]++
	}
	for range want {
		select {
		case event := <-e:
			if missing[event]--; missing[event] < 0 {
				t.Fatalf("unexpected event %q, want %q", event, want)
			}
		case <-time.After(time.Minute):
			t.Fatalf("timed out waiting for %v", missing)
		}
	}
}

// newFamily creates a family that runs on real goroutines, with a manual clock.
func newFamily(t *testing.T) (*Family, events, *actortest.Clock) {
	loops, stop := engine.NewLoops(0)
	t.Cleanup(stop)
	e, clock := make(events, 100), actortest.NewClock()
	return New(engine.NewRuntime(engine.World{Clock: clock, Dispatchers: loops}), "test", e), e, clock
}

func registered(f *Family) (n int) {
	for _, bucket := range f.rt.System.ProcessRegistry.LocalPIDs.LocalPIDs {
		n += bucket.Count()
	}
	return n
}

func TestABlockedActorKeepsNoOtherFromWorkingOrStopping(t *testing.T) {
	f, e, clock := newFamily(t)
	before, unblock := registered(f), make(chan struct{})
	var receive actor.ReceiveFunc
	receive = func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Stopped:
			e <- "stopped"
		case string:
			if m == "begin" {
				ctx.Send(ctx.Spawn(actor.PropsFromFunc(receive)), "block")
				ctx.Send(ctx.Spawn(actor.PropsFromFunc(receive)), "work")
			}
			if e <- m; m != "work" {
				<-unblock
			}
		}
	}
	f.Send("begin")
	f.Start(receive)
	e.expect(t, "begin", "block", "work")
	f.Stop()
	clock.Advance(StopTimeout, func() {})
	e.expect(t, "stopped")
	close(unblock)
	e.expect(t, "stopped", "stopped", "exited")
	if after := registered(f); after != before {
		t.Errorf("%d processes are registered, want %d", after, before)
	}
}

func TestActorsThatPanicInEveryLifecycleMessageStillRestartAndStop(t *testing.T) {
	f, e, _ := newFamily(t)
	careless := func(ctx actor.Context) {
		if _, started := ctx.Message().(*actor.Started); !started {
			panic("bug")
		}
		e <- "started"
	}
	f.Start(actor.ReceiveFunc(func(ctx actor.Context) {
		if careless(ctx); len(ctx.Children()) == 0 {
			ctx.Send(ctx.Spawn(actor.PropsFromFunc(careless)), "crash")
		}
	}))
	e.expect(t, "started", "started", "panic in string", "panic in *actor.Restarting", "started")
	f.Stop()
	e.expect(t, "panic in *actor.Stopping", "panic in *actor.Stopping", "panic in *actor.Stopped", "panic in *actor.Terminated",
		"panic in *actor.Stopped", "exited")
}

func TestAFamilyThatIsStoppedFirstNeverStarts(t *testing.T) {
	f, e, _ := newFamily(t)
	before := registered(f)
	f.After(time.Hour, func() {})
	f.Stop()
	f.Start(actor.ReceiveFunc(func(actor.Context) {}))
	e.expect(t, "exited")
	if after := registered(f); after != before || f.Waiting() != 0 {
		t.Errorf("%d processes are registered, want %d; %d timers wait", after, before, f.Waiting())
	}
}
