package engine

import (
	"fmt"
	"runtime"
	"testing"
	"weak"

	"github.com/asynkron/protoactor-go/actor"
)

type ballast [1024]byte

func newTestRuntime(t *testing.T) *Runtime {
	loops, stop := NewLoops(0)
	t.Cleanup(stop)
	return NewRuntime(World{Clock: RealClock(), Dispatchers: loops})
}

// A sender that has resolved a PID just before the actor stops still posts to the mailbox.
func TestAStoppedActorHoldsNoMemory(t *testing.T) {
	others := []any{&actor.SuspendMailbox{}, &actor.ResumeMailbox{}, &actor.Restart{}, &actor.Stop{}}
	for _, other := range others {
		for _, when := range []string{"before Stop", "after Stop", "after Stopped"} {
			t.Run(fmt.Sprintf("%T %s", other, when), func(t *testing.T) {
				rt, d := newTestRuntime(t), &steps{limit: 100}
				spawn := func(receive actor.ReceiveFunc) *actor.PID {
					return rt.System.Root.Spawn(rt.PropsOn("test", d, func() actor.Actor { return receive }))
				}
				state, message := new(ballast), new(ballast)
				weakState, weakMessage := weak.Make(state), weak.Make(message)
				last, terminated := "", 0
				pid := spawn(func(ctx actor.Context) {
					state[0]++
					last = fmt.Sprintf("%T", ctx.Message())
				})
				watcher := spawn(func(ctx actor.Context) {
					if m, ok := ctx.Message().(*actor.Terminated); ok && m.Who.Equal(pid) {
						terminated++
					}
				})
				process, _ := rt.System.ProcessRegistry.Get(pid)
				sendAt := func(now string) {
					if now == when {
						process.SendSystemMessage(pid, other)
						process.SendSystemMessage(pid, &actor.Watch{Watcher: watcher})
						process.SendUserMessage(pid, message)
					}
				}
				sendAt("before Stop")
				process.Stop(pid)
				sendAt("after Stop")
				d.settle()
				sendAt("after Stopped")
				d.settle()
				if last != "*actor.Stopped" || terminated != 1 {
					t.Errorf("the actor's last message is %s, and its watcher has received %d Terminated", last, terminated)
				}
				runtime.GC()
				if weakState.Value() != nil || weakMessage.Value() != nil {
					t.Errorf("reachable: the actor %v, its message %v", weakState.Value() != nil, weakMessage.Value() != nil)
				}
				runtime.KeepAlive(process)
			})
		}
	}
}

func TestPastNamesTakeNoMemory(t *testing.T) {
	system := newTestRuntime(t).System
	heapAfter := func(names int) uint64 {
		for i := range names {
			pid, _ := system.ProcessRegistry.Add(system.DeadLetter, fmt.Sprint(i))
			system.ProcessRegistry.Remove(pid)
		}
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return stats.HeapAlloc
	}
	if before, after := heapAfter(0), heapAfter(30_000); after > before+1<<20 {
		t.Errorf("the heap has grown from %d to %d bytes", before, after)
	}
	for _, name := range []string{"deadletter", "eventstream"} {
		if _, found := system.ProcessRegistry.GetLocal(name); !found {
			t.Errorf("the library's process %s is not registered", name)
		}
	}
}

func TestASupervisorForgetsPastChildren(t *testing.T) {
	rt := newTestRuntime(t)
	s := Supervisor{Rt: rt, failures: map[string][]int64{"sessions-1": {MonoMs(rt.Clock) - rebuildWindowMs}}}
	if !s.mayRebuild(actor.NewPID("", "sessions-2")) || len(s.failures) != 1 {
		t.Errorf("the recorded failures are %v", s.failures)
	}
}

// An actor with a child handles further system messages between Stopping and Stopped.
func TestStopIsFinal(t *testing.T) {
	rt, d := newTestRuntime(t), &steps{limit: 100}
	others := []any{&actor.SuspendMailbox{}, &actor.ResumeMailbox{}, &actor.Restart{}, &actor.Stop{}}
	for _, before := range others {
		for _, after := range others {
			for _, panicsOn := range []string{"nothing", "*actor.Stopping", "*actor.Terminated", "*actor.Stopped"} {
				t.Run(fmt.Sprintf("%T, Stop, %T, panic on %s", before, after, panicsOn), func(t *testing.T) {
					props := func(receive actor.ReceiveFunc) *actor.Props {
						return rt.PropsOn("test", d, func() actor.Actor { return receive })
					}
					last, starts := "", 0
					pid := rt.System.Root.Spawn(props(func(ctx actor.Context) {
						last = fmt.Sprintf("%T", ctx.Message())
						switch last {
						case "*actor.Started":
							starts++
							ctx.Spawn(props(func(actor.Context) {}))
						case panicsOn:
							panic("planted")
						}
					}))
					d.settle()
					process, _ := rt.System.ProcessRegistry.Get(pid)
					process.SendSystemMessage(pid, before)
					process.Stop(pid)
					process.SendSystemMessage(pid, after)
					d.settle()
					if last != "*actor.Stopped" || starts != 1 {
						t.Errorf("the actor has started %d times, and its last message is %s", starts, last)
					}
				})
			}
		}
	}
}
