package call

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
)

// stopNotifier wraps an actor and signals when it has stopped.
type stopNotifier struct {
	actor.Actor
	stopped chan struct{}
}

func (s stopNotifier) Receive(ctx actor.Context) {
	s.Actor.Receive(ctx)
	if _, ok := ctx.Message().(*actor.Stopped); ok {
		close(s.stopped)
	}
}

// A link that is offered to the call actor may close before the actor adopts it. The call on that link must then end too.
func TestCallEndsWithLinkThatIsGone(t *testing.T) {
	loops, stop := engine.NewLoops(0)
	stopped := make(chan struct{})
	wrap := func(name string, inner actor.Actor) actor.Actor {
		if name == "call" {
			return stopNotifier{inner, stopped}
		}
		return inner
	}
	rt := engine.NewRuntime(engine.World{Clock: engine.RealClock(), Dispatchers: loops, Wrap: wrap})
	t.Cleanup(func() { rt.System.Shutdown(); stop() })
	calls := rt.System.Root.Spawn(NewActor(rt, Options{}))
	rt.System.Root.Send(calls, link.Accepted{Link: rt.System.NewLocalPID("gone")})
	select {
	case <-stopped:
	case <-time.After(time.Minute):
		t.Fatal("the call's actor goes on without a link")
	}
}
