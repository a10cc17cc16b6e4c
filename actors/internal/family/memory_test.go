package family

import (
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/asynkron/protoactor-go/actor"
	routers "github.com/asynkron/protoactor-go/router"
)

type ballast [1024]byte

// awaitCollection polls, because the turn in which an actor has stopped may still be running.
func awaitCollection[T any](t *testing.T, name string, p weak.Pointer[T]) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); p.Value() != nil; runtime.GC() {
		if time.Now().After(deadline) {
			t.Fatalf("%s is still reachable", name)
		}
	}
}

func TestStalePIDsKeepNeitherActorsNorTheOwner(t *testing.T) {
	for name, propsOf := range map[string]func(actor.ReceiveFunc) *actor.Props{
		"child":  func(f actor.ReceiveFunc) *actor.Props { return actor.PropsFromFunc(f) },
		"router": func(f actor.ReceiveFunc) *actor.Props { return routers.NewRoundRobinPool(1, actor.WithFunc(f)) },
	} {
		t.Run(name, func(t *testing.T) {
			f, e, _ := newFamily(t)
			owner, state := new(e), new(ballast)
			weakOwner, weakState := weak.Make(owner), weak.Make(state)
			f = New(f.rt, "test", owner)
			stale := make(chan actor.Process, 3)
			keep := func(pid *actor.PID) {
				process, _ := f.rt.System.ProcessRegistry.Get(pid) // a PID caches this
				stale <- process
				e <- "kept"
			}
			child := propsOf(func(ctx actor.Context) {
				if _, started := ctx.Message().(*actor.Started); started {
					state[0]++
					keep(ctx.Self())
				}
			})
			f.Start(actor.ReceiveFunc(func(ctx actor.Context) {
				if _, started := ctx.Message().(*actor.Started); started {
					keep(ctx.Self())
					keep(ctx.Spawn(child))
				}
			}))
			e.expect(t, "kept", "kept", "kept")
			f.Stop()
			e.expect(t, "exited")
			awaitCollection(t, "the state of the actors", weakState)
			awaitCollection(t, "the owner", weakOwner)
			runtime.KeepAlive(stale)
		})
	}
}
