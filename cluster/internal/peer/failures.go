package peer

import (
	"fmt"
	"slices"
	"time"
)

// maxFailuresPerMinute is how often a stage, the leader or the learner may panic. More failures are not transient, so the process exits.
const maxFailuresPerMinute = 5

// supervising is a state that has actors of its own.
type supervising interface {
	// owns reports whether the failed actor belongs to this state, and not to an earlier one.
	owns(e ChildFailed) bool
}

func (m *Machine) childFailed(e ChildFailed) {
	s, ok := m.state.(supervising)
	if !ok || !s.owns(e) {
		return
	}
	m.emit(Measure{PipelineRebuilds, 1})
	if n := m.failures.add(m.nowMs(), time.Minute); n > maxFailuresPerMinute {
		err := fmt.Errorf("the request pipeline failed %d times within a minute, most recently in %s: %v", n, e.Name, e.Reason)
		m.emit(Fail{Err: err, Fatal: true})
		return
	}
	err := fmt.Errorf("%s failed: %v", e.Name, e.Reason)
	if cause, ok := e.Reason.(error); ok {
		err = fmt.Errorf("%s failed: %w", e.Name, cause)
	}
	switch s := s.(type) {
	case *readOnly:
		s.end(err.Error(), nil)
	case *replacing:
		s.damaged = true
	default:
		m.leave(failure(err))
	}
}

// recentEvents counts how often something has happened lately. It holds monotonic milliseconds.
type recentEvents []int64

// add records an event, and returns the number of events within the window.
func (r *recentEvents) add(nowMs int64, window time.Duration) int {
	*r = slices.DeleteFunc(*r, func(at int64) bool { return nowMs-at >= window.Milliseconds() })
	*r = append(*r, nowMs)
	return len(*r)
}
