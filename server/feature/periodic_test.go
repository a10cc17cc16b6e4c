package feature

import (
	"context"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
)

func TestRunsFollowTheClockAndSurvivePanics(t *testing.T) {
	for _, immediately := range []bool{false, true} {
		clock, steps := actortest.NewClock(), actortest.NewSeeded(1)
		rt := engine.NewRuntime(engine.World{Clock: clock, Dispatchers: steps})
		runs, want := 0, 0
		task := StartTask(rt, TaskOptions{Name: "task", Interval: time.Second, Immediately: immediately, Run: func(context.Context) {
			if runs++; runs%3 != 0 {
				panic("injected")
			}
		}})
		if immediately {
			want++
		}
		settle := func() { steps.Settle() }
		settle()
		if runs != want {
			t.Fatalf("%d runs at the start, want %d", runs, want)
		}
		clock.Advance(30*time.Second, settle)
		if want += 30; runs != want || rt.Panics() != int64(want-want/3) {
			t.Fatalf("%d runs and %d panics, want %d and %d", runs, rt.Panics(), want, want-want/3)
		}
		task.Stop()
		clock.Advance(time.Minute, settle)
		if runs != want {
			t.Fatalf("%d runs after Stop", runs-want)
		}
	}
}

func TestStopCancelsABlockedRunAndWaitsForIt(t *testing.T) {
	loops, stop := engine.NewLoops(0)
	defer stop()
	rt := engine.NewRuntime(engine.World{Clock: actortest.NewClock(), Dispatchers: loops})
	started, returned := make(chan struct{}), false
	task := StartTask(rt, TaskOptions{Name: "task", Interval: time.Second, Immediately: true, Run: func(ctx context.Context) {
		close(started)
		<-ctx.Done()
		returned = true
	}})
	<-started
	task.Stop()
	if !returned {
		t.Error("Stop returned before the run")
	}
	task.Stop()
}

func TestTasksShareWakeups(t *testing.T) {
	clock, steps := actortest.NewClock(), actortest.NewSeeded(1)
	rt := engine.NewRuntime(engine.World{Clock: clock, Dispatchers: steps})
	settle := func() { steps.Settle() }
	runs := map[int64]int{}
	for range 5 {
		task := StartTask(rt, TaskOptions{Name: "task", Interval: time.Second, Run: func(context.Context) { runs[clock.MonoUs()]++ }})
		t.Cleanup(task.Stop)
		clock.Advance(7*time.Millisecond, settle)
	}
	clock.Advance(2*time.Second, settle)
	if runs[1_000_000] != 5 || runs[2_000_000] != 5 {
		t.Errorf("the runs by time are %v, want five at each second", runs)
	}
}
