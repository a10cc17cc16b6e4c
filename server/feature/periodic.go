package feature

import (
	"context"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// stopTimeout is how long Stop waits for a run that ignores its context, for example in a write to a hung network file system.
const stopTimeout = 10 * time.Second

// TaskOptions describe a task.
type TaskOptions struct {
	// Name is the actor's kind in logs, in metrics and for engine.World.Wrap.
	Name string
	// Interval is the time between the end of one run and the start of the next. engine.Aligned may shorten it.
	Interval time.Duration
	// If Immediately is set, the first run starts without waiting for Interval.
	Immediately bool
	// Late, if not nil, is called before each timed run, on another goroutine, with the time by which the timer has missed its deadline.
	Late func(time.Duration)
	// Run does the work once. Runs never overlap, and Stop cancels ctx. The task continues with the same state after a panic, so Run must
	// release its locks with defer.
	Run func(ctx context.Context)
}

// Task is a started task. It is safe for concurrent use.
type Task struct {
	o       TaskOptions
	rt      *engine.Runtime
	ctx     context.Context
	cancel  context.CancelFunc
	pid     *actor.PID
	running chan struct{} // holds a token during a run

	mu    sync.Mutex
	timer engine.Timer // fires the next run
}

// tick starts a run.
type tick struct{}

// StartTask spawns the task's actor, which runs until Stop.
func StartTask(rt *engine.Runtime, o TaskOptions) *Task {
	t := &Task{o: o, rt: rt, running: make(chan struct{}, 1)}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	props := rt.BackgroundProps(o.Name, func() actor.Actor { return worker{t} }).Configure(actor.WithGuardian(supervisor{t}))
	t.pid = rt.System.Root.SpawnPrefix(props, o.Name)
	if o.Immediately {
		rt.System.Root.Send(t.pid, tick{})
	} else {
		t.schedule(t.pid)
	}
	return t
}

// Stop cancels the run in progress, waits for it to return, and stops the actor. It may be called more than once, and on nil.
func (t *Task) Stop() {
	if t == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	t.StopBy(ctx)
}

// StopBy is like Stop, but abandons the run in progress when ctx ends. It reports whether the run has returned.
func (t *Task) StopBy(ctx context.Context) (returned bool) {
	t.Cancel()
	defer t.rt.System.Root.Stop(t.pid)
	select {
	case t.running <- struct{}{}:
		<-t.running
	case <-ctx.Done():
		if len(t.running) > 0 {
			t.rt.Log.Warn().Str("actor", t.o.Name).Msg("a background task did not stop in time and was abandoned")
			return false
		}
	}
	return true
}

// Cancel cancels the run in progress and prevents further runs, without waiting. Stop or StopBy must follow.
func (t *Task) Cancel() {
	t.cancel()
	t.schedule(t.pid) // only clears the timer now
}

// schedule replaces the timer of the next run. If the task has stopped, it sets no new timer.
func (t *Task) schedule(self *actor.PID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer != nil {
		t.timer.Stop()
	}
	if t.ctx.Err() != nil {
		return
	}
	wait := engine.Aligned(t.rt.Clock, t.o.Interval)
	dueUs := t.rt.Clock.MonoUs() + wait.Microseconds()
	t.timer = t.rt.Clock.After(wait, func() {
		if t.o.Late != nil {
			t.o.Late(time.Duration(max(t.rt.Clock.MonoUs()-dueUs, 0)) * time.Microsecond)
		}
		t.rt.System.Root.Send(self, tick{})
	})
}

func (t *Task) run() {
	t.running <- struct{}{}
	defer func() { <-t.running }()
	if t.ctx.Err() == nil {
		t.o.Run(t.ctx)
	}
}

// worker is the actor of a task.
type worker struct{ task *Task }

// Receive implements actor.Actor.
func (w worker) Receive(ctx actor.Context) {
	if _, due := ctx.Message().(tick); !due {
		w.task.rt.Unexpected(ctx, &w.task.rt.Log)
		return
	}
	w.task.run()
	w.task.schedule(ctx.Self())
}

// supervisor resumes a worker after every panic. The interval limits the rate of failures, and no client request depends on the
// worker, so there is nothing to escalate.
type supervisor struct{ task *Task }

// HandleFailure implements actor.SupervisorStrategy.
func (s supervisor) HandleFailure(_ *actor.ActorSystem, guardian actor.Supervisor, child *actor.PID, _ *actor.RestartStatistics, _, _ any) {
	s.task.rt.Metrics.ActorRestarts.Inc()
	guardian.ResumeChildren(child)
	s.task.schedule(child)
}
