package status

import (
	"sync"
	"time"
)

// diskTimeout is how long status waits for a measurement that needs the disk.
const diskTimeout = time.Second

// bounded runs a measurement that blocks while a disk hangs. At most one run is in progress, so a hung disk holds one goroutine however
// often status is queried. The zero value is ready to use.
type bounded[T any] struct {
	mu       sync.Mutex
	last     T
	done     chan struct{} // nil unless a run is in progress
	deadline time.Time     // of that run
}

// start starts a run unless one is in progress. The returned function waits until that run is diskTimeout old, and returns the result of
// the last run that has completed.
func (b *bounded[T]) start(measure func() T) (wait func() T) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.done == nil {
		b.done, b.deadline = make(chan struct{}), time.Now().Add(diskTimeout)
		go b.run(measure)
	}
	done, deadline := b.done, b.deadline
	return func() T {
		select {
		case <-done:
		case <-time.After(time.Until(deadline)):
		}
		b.mu.Lock()
		defer b.mu.Unlock()
		return b.last
	}
}

func (b *bounded[T]) run(measure func() T) {
	result := measure()
	b.mu.Lock()
	defer b.mu.Unlock()
	close(b.done)
	b.last, b.done = result, nil
}
