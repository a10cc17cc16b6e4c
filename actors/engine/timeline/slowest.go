package timeline

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
)

// SlowestKept is the number of slowest writes kept per period.
const SlowestKept = 20

// failedKept is that number for failed writes.
const failedKept = 10

// timed is an entry of a list of the slowest.
type timed interface{ micros() int64 }

// slowest keeps the slowest entries of the current and the previous period. Its lock is taken only for entries that qualify for
// the list.
type slowest[T timed] struct {
	above atomic.Int64 // latency that a write must exceed to qualify, in microseconds; 0 until the list is full

	mu      sync.Mutex
	periods [2][]T // the current and the previous period, slowest write first
}

// qualifies reports whether a write with this latency belongs in the list.
func (s *slowest[T]) qualifies(us int64) bool { return us > s.above.Load() }

// addSlowest and listSlowest are not methods, because Go compiles the methods of a generic type, and the sort that they call, again in
// every package whose types refer to a Timeline.
func addSlowest[T timed](s *slowest[T], w T, kept int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := append(s.periods[0], w)
	slices.SortStableFunc(list, bySlowness)
	if len(list) >= kept {
		list = list[:kept]
		s.above.Store(list[kept-1].micros())
	}
	s.periods[0] = list
}

func bySlowness[T timed](a, b T) int { return cmp.Compare(b.micros(), a.micros()) }

func listSlowest[T timed](s *slowest[T], limit int) []T {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := slices.Concat(s.periods[0], s.periods[1])
	slices.SortStableFunc(list, bySlowness)
	return list[:min(len(list), limit)]
}

func (s *slowest[T]) beginPeriod() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.periods[1], s.periods[0] = s.periods[0], nil
	s.above.Store(0)
}
