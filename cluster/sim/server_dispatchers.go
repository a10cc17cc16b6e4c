package sim

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// dispatchers puts every actor of a run on its process.
func (s *server) dispatchers(l *life) engine.Dispatchers {
	return processDispatchers{l.process, s, &l.device}
}

type processDispatchers struct {
	*process
	s      *server
	device *device
}

// slowProcess is for an actor that waits for the disk: between two of its turns up to the delay passes, in which the others continue.
type slowProcess struct {
	*process
	delay *time.Duration
}

// Schedule implements actor.Dispatcher.
func (l slowProcess) Schedule(fn func()) {
	l.w.clock.After(l.w.between(0, *l.delay), func() { l.process.Schedule(fn) })
}

// Shared implements actors.Dispatchers.
func (l processDispatchers) Shared() actor.Dispatcher { return l.process }

// Conn implements actors.Dispatchers.
func (l processDispatchers) Conn(uint64) actor.Dispatcher { return l.process }

// Pinned implements actors.Dispatchers.
func (l processDispatchers) Pinned(name string) (actor.Dispatcher, func()) {
	return deviceDispatcher{l.delayed(name), l.device, name}, func() {}
}

// delayed returns the dispatcher of a pinned actor, with the delay that the plan gives to its turns.
func (l processDispatchers) delayed(name string) actor.Dispatcher {
	switch {
	case name == "sync" && l.w.plan.diskDelay > 0:
		return slowProcess{l.process, &l.w.plan.diskDelay}
	case (name == "learner" || name == "peerdisk") && l.s.slowDisk > 0:
		return slowProcess{l.process, &l.s.slowDisk}
	}
	return l.process
}
