package link

import (
	"errors"
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
)

type unreachableNetwork struct{ Network }

func (unreachableNetwork) Dial(_ string, _ time.Duration, done func(engine.Transport, error)) {
	done(nil, errors.New("unreachable"))
}

// An election peer dials a member that is down several times per second, possibly for weeks.
func TestAnOwnerDoesNotKeepItsPastLinks(t *testing.T) {
	steps := actortest.NewSteps()
	rt := engine.NewRuntime(engine.World{Clock: actortest.NewClock(), Dispatchers: steps})
	owner := rt.System.Root.Spawn(rt.SharedProps("owner", func() actor.Actor { return actor.ReceiveFunc(func(actor.Context) {}) }))
	var links []weak.Pointer[actor.PID]
	for range 10 {
		links = append(links, weak.Make(rt.System.Root.Spawn(New(rt, 0, Dial{Network: unreachableNetwork{}, Owner: owner}))))
		steps.Settle()
	}
	runtime.GC()
	if links[0].Value() != nil {
		t.Error("the first link is still reachable")
	}
	runtime.KeepAlive(rt)
}
