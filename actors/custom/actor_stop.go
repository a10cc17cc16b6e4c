package custom

import (
	"context"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
)

// A change of role never waits for a stage. Only the server's shutdown does, because the exit of the process would interrupt the stage.

// stopService tells the wrapper of a service to stop its instance, but to keep its sessions.
type stopService struct{}

// activity is code of a stage that runs or has yet to run: the calls into an instance up to Close, or its actors.
type activity struct {
	stage *Active
	done  chan struct{}
}

// track registers an activity, and returns the function that ends it. That function may be called more than once.
func (h *hub) track(s *Active) (end func()) {
	a := &activity{stage: s, done: make(chan struct{})}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.activities[a] = true
	return func() { h.untrack(a) }
}

func (h *hub) untrack(a *activity) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.activities[a] {
		delete(h.activities, a)
		close(a.done)
	}
}

// await waits for the activities of the selected stages. It abandons those that outlast ctx, and returns the IDs of their stages.
func (h *hub) await(ctx context.Context, selected func(*Active) bool) (late []string) {
	h.mu.Lock()
	list := slices.Collect(maps.Keys(h.activities))
	h.mu.Unlock()
	for _, a := range slices.DeleteFunc(list, func(a *activity) bool { return !selected(a.stage) }) {
		select {
		case <-a.done:
		case <-ctx.Done():
		}
		select {
		case <-a.done:
		default:
			late = append(late, a.stage.ID)
			h.untrack(a)
		}
	}
	slices.Sort(late)
	return slices.Compact(late)
}

// StopServices is low-level server plumbing. It stops the services of a server that is shutting down, and waits for them until ctx ends.
// Their connections keep working until CloseSessions. It returns the IDs of the services that have not stopped.
func StopServices(ctx context.Context, rt *engine.Runtime) (late []string) {
	h := hubOf(rt)
	h.mu.Lock()
	for wrapper := range h.wrappers { // each by itself, so map order does not matter
		rt.System.Root.Send(wrapper, stopService{})
	}
	h.mu.Unlock()
	return h.await(ctx, func(s *Active) bool { return s.Place == Service })
}

// AwaitStopped is low-level server plumbing. It waits until the stages of a stopped pipeline have finished Close and their actors have
// exited, or until ctx ends. It returns the IDs of the stages that have not. Instances that have failed do not count.
func AwaitStopped(ctx context.Context, rt *engine.Runtime) (late []string) {
	return hubOf(rt).await(ctx, func(*Active) bool { return true })
}

func (a *wrapperActor) stopService() {
	if a.stage.Place == Service && a.runner != nil {
		a.shutDown = true
		a.runner.life.cancel()
		a.runner.stop(true)
	}
}
