package timeline

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
)

// SlowestKept is the number of slowest writes kept per period.
const SlowestKept = 20

// `slowest` keeps the slowest writes of the current and the previous period. Its lock is taken only for writes that qualify for
// the list.
type slowest struct {
	above atomic.Int64 // latency that a write must exceed to qualify, in microseconds; 0 until the list is full

	mu      sync.Mutex
	periods [2][]Way // the current and the previous period, slowest write first
}

// qualifies reports whether a write with this latency belongs in the list.
func (s *slowest) qualifies(us int64) bool { return us > s.above.Load() }

func (s *slowest) add(w Way) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := append(s.periods[0], w)
	slices.SortStableFunc(list, bySlowness)
	if len(list) >= SlowestKept {
		list = list[:SlowestKept]
		s.above.Store(list[SlowestKept-1].Total)
	}
	s.periods[0] = list
}

func bySlowness(a, b Way) int { return cmp.Compare(b.Total, a.Total) }

func (s *slowest) list() []Way {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := slices.Concat(s.periods[0], s.periods[1])
	slices.SortStableFunc(list, bySlowness)
	return list[:min(len(list), SlowestKept)]
}

func (s *slowest) beginPeriod() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.periods[1], s.periods[0] = s.periods[0], nil
	s.above.Store(0)
}
