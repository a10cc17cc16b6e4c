package engine

import (
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
)

// FailureClass says what happens when an actor panics.
type FailureClass int

const (
	// Private actors stop, and the other side reconnects: connections, links to learners, election links.
	Private FailureClass = iota
	// Rebuildable actors restart under their name. Their state comes from its owner after the start: listeners, session
	// trackers, expiry buckets, snapshotter, sweeper.
	Rebuildable
	// Resumable actors continue with their next message. A restart would stop their children, which are worth more than the
	// actor's own state. If they fail at their start they have no children yet, and are restarted: listeners for other
	// members.
	Resumable
	// Ordered actors hold requests that must not be lost or reordered. The whole pipeline stops, and a new generation starts
	// from the state on disk: all stages, and the roles.
	Ordered
)

// String is the name that log lines print.
func (c FailureClass) String() string {
	return [...]string{"private", "rebuildable", "resumable", "ordered"}[c]
}

// rebuildLimit is how many times a rebuildable or resumable actor may fail within rebuildWindowMs. One more failure counts
// as a failure of the pipeline.
const (
	rebuildLimit    = 10
	rebuildWindowMs = 10_000
)

// Supervisor handles failures by their class.
type Supervisor struct {
	Rt       *Runtime
	Class    func(child *actor.PID) FailureClass
	escalate func(child *actor.PID, reason any) // called when an ordered child has failed
	failures map[string][]int64
}

// HandleFailure implements actor.SupervisorStrategy. It runs on the parent.
func (s *Supervisor) HandleFailure(_ *actor.ActorSystem, parent actor.Supervisor, child *actor.PID,
	_ *actor.RestartStatistics, reason, message any,
) {
	switch class := s.Class(child); {
	case class == Private:
		s.Rt.Metrics.PrivateStops.Inc()
		parent.StopChildren(child)
	case (class == Rebuildable || class == Resumable && isStart(message)) && s.mayRebuild(child):
		s.Rt.Metrics.ActorRestarts.Inc()
		s.Rt.Log.Warn().Str("actor", child.Id).Msg("restarting the actor")
		parent.RestartChildren(child)
	case class == Resumable && s.mayRebuild(child):
		s.Rt.Metrics.ActorRestarts.Inc()
		s.Rt.Log.Warn().Str("actor", child.Id).Msg("resuming the actor with its next message")
		parent.ResumeChildren(child)
	default:
		s.Rt.Log.Error().Str("actor", child.Id).Str("class", class.String()).
			Msg("stopping the pipeline; it will be rebuilt from disk")
		parent.StopChildren(child)
		s.escalate(child, reason)
	}
}

// isStart reports whether an actor that has failed on this message was starting. After a restart, the library delivers Started while the
// mailbox is handling Restart.
func isStart(message any) bool {
	switch message.(type) {
	case *actor.Started, *actor.Restart:
		return true
	}
	return false
}

func (s *Supervisor) mayRebuild(child *actor.PID) bool {
	now := MonoMs(s.Rt.Clock)
	if s.failures == nil {
		s.failures = map[string][]int64{}
	}
	expired := func(at int64) bool { return now-at >= rebuildWindowMs }
	maps.DeleteFunc(s.failures, func(_ string, times []int64) bool { return expired(slices.Max(times)) }) // each generation has new names
	s.failures[child.Id] = append(slices.DeleteFunc(s.failures[child.Id], expired), now)
	return len(s.failures[child.Id]) <= rebuildLimit
}

// PrivateChildren is embedded by an actor whose children are all Private. A child that fails stops, and its parent is told
// as of any other end.
type PrivateChildren struct{ Runtime *Runtime }

// HandleFailure implements actor.SupervisorStrategy. It runs on the parent.
func (p PrivateChildren) HandleFailure(_ *actor.ActorSystem, parent actor.Supervisor, child *actor.PID,
	_ *actor.RestartStatistics, _, _ any,
) {
	p.Runtime.Metrics.PrivateStops.Inc()
	parent.StopChildren(child)
}

// NewSupervisor makes the strategy of an actor with children, which embeds it. class returns the class of each child.
// escalate is called on the parent's goroutine when an ordered child has failed, or another one too many times; that child
// has been told to stop.
func NewSupervisor(rt *Runtime, class func(child *actor.PID) FailureClass,
	escalate func(child *actor.PID, reason any),
) actor.SupervisorStrategy {
	return &Supervisor{Rt: rt, Class: class, escalate: escalate}
}
