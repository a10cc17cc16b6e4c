package engine_test

import (
	"fmt"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// worker is an actor on a real loop, whose messages are functions.
type worker struct {
	t      *testing.T
	rt     *engine.Runtime
	pid    *actor.PID
	runner engine.StepRunner
	events chan string
}

func newWorker(t *testing.T) *worker {
	loops, stop := engine.NewLoops(0)
	t.Cleanup(stop)
	w := &worker{t: t, rt: engine.NewRuntime(engine.World{Clock: engine.RealClock(), Dispatchers: loops}), events: make(chan string, 8)}
	w.pid = w.rt.System.Root.Spawn(w.rt.SharedProps("worker", func() actor.Actor { return w }))
	return w
}

func (w *worker) Receive(ctx actor.Context) {
	if text, ok := ctx.Message().(string); ok {
		w.events <- text
		return
	}
	w.runner.Receive(ctx, func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case func():
			m()
		case *actor.Stopping:
			w.events <- "stopping"
		}
	})
}

func (w *worker) send(msg any) { w.rt.System.Root.Send(w.pid, msg) }

func (w *worker) expect(events ...string) {
	w.t.Helper()
	for _, want := range events {
		if got := <-w.events; got != want {
			w.t.Fatalf("the next event is %q, want %q", got, want)
		}
	}
}

// block starts work outside the loop, which ends when the returned channel is closed.
func (w *worker) block() chan struct{} {
	release := make(chan struct{})
	w.send(func() {
		var result string
		w.runner.Aside(w.rt.Dispatchers.Shared(), func() {
			w.events <- "started"
			<-release
			result = "finished"
		})
		w.events <- result
	})
	w.expect("started")
	return release
}

func TestLaterMessagesWaitButTheLoopDoesNot(t *testing.T) {
	w := newWorker(t)
	release := w.block()
	w.send(func() { w.events <- "later" })
	w.send("the loop runs")
	w.expect("the loop runs")
	close(release)
	w.expect("finished", "later")
}

func TestMessageIsFinishedBeforeTheActorStops(t *testing.T) {
	w := newWorker(t)
	release := w.block()
	w.rt.System.Root.Stop(w.pid)
	close(release)
	w.expect("finished", "stopping")
}

func TestPanicOutsideTheLoopReachesTheHandler(t *testing.T) {
	w := newWorker(t)
	w.send(func() {
		defer func() { w.events <- fmt.Sprint(recover()) }()
		w.runner.Aside(w.rt.Dispatchers.Shared(), func() { panic("failed") })
	})
	w.expect("failed")
}
