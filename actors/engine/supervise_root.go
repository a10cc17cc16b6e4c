package engine

import (
	"fmt"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// rootActors are the kinds of actors that have no parent and must run as long as the server does. The library's default supervisor would
// silently stop one after ten failures, and leave a server that accepts no clients or does not notice a stalled disk.
var rootActors = map[string]bool{"listener": true, "commands": true, "calls": true, "diskmonitor": true}

// rootSupervisor restarts the rootActors. A failure on a message is never escalated, because a client may be able to repeat the message.
// An actor that keeps failing at its start cannot recover, so the process exits.
type rootSupervisor struct {
	mu     sync.Mutex // HandleFailure runs on the goroutine of the actor that has failed
	starts Supervisor // counts the failures at the start
}

// HandleFailure implements actor.SupervisorStrategy.
func (s *rootSupervisor) HandleFailure(_ *actor.ActorSystem, guardian actor.Supervisor, child *actor.PID,
	_ *actor.RestartStatistics, reason, message any,
) {
	rt := s.starts.Rt
	if isStart(message) && !s.mayStartAgain(child) {
		guardian.StopChildren(child)
		rt.Fatal(fmt.Errorf("actor %s keeps failing at its start, and the server cannot work without it: %v", child.Id, reason))
		return
	}
	rt.Metrics.ActorRestarts.Inc()
	guardian.RestartChildren(child)
}

func (s *rootSupervisor) mayStartAgain(child *actor.PID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.starts.mayRebuild(child)
}
