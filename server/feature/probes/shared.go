package probes

import "sync"

// shared coalesces concurrent calls of a function. Each caller gets the result of a run that started after its call, so the result is
// never stale. At most one run is in progress and one is waiting, regardless of the number of callers.
type shared[T any] struct {
	mu   sync.Mutex
	last *flight[T]
	next *flight[T] // the run that has not started yet, or nil
}

type flight[T any] struct {
	done   chan struct{}
	result T
}

func (s *shared[T]) get(find func() T) T {
	s.mu.Lock()
	mine := s.next
	if mine == nil {
		mine = &flight[T]{done: make(chan struct{})}
		go s.run(mine, s.last, find)
		s.last, s.next = mine, mine
	}
	s.mu.Unlock()
	<-mine.done
	return mine.result
}

func (s *shared[T]) run(mine, before *flight[T], find func() T) {
	if before != nil {
		<-before.done
	}
	s.mu.Lock()
	s.next = nil
	s.mu.Unlock()
	mine.result = find()
	close(mine.done)
}
