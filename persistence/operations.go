package persistence

import (
	"slices"
	"sync"
	"time"
)

// Operations records the disk operations of a store that are in progress. Latency metrics cannot show a hung disk, because an operation
// that never returns leaves no sample. Operations reads no clock: an operation's age counts from the first call of Ages that finds it.
// It is safe for concurrent use.
type Operations struct {
	mu      sync.Mutex
	lastID  uint64
	running []operation
}

type operation struct {
	id         uint64
	background bool
	found      bool
	age        time.Duration
}

// Begin records the start of an operation and returns the argument for End. A serving server does not wait for a background operation,
// such as a write to a snapshot.
func (o *Operations) Begin(background bool) uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.lastID++
	o.running = append(o.running, operation{id: o.lastID, background: background})
	return o.lastID
}

// foreground begins a foreground operation, and returns the function that ends it.
func (o *Operations) foreground() (end func()) {
	id := o.Begin(false)
	return func() { o.End(id) }
}

// End records that an operation has returned.
func (o *Operations) End(id uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.running = slices.DeleteFunc(o.running, func(op operation) bool { return op.id == id })
}

// Ages adds the time since its last call to the operations that were already in progress then, and returns the age of the oldest
// operation of each class.
func (o *Operations) Ages(elapsed time.Duration) (foreground, background time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := range o.running {
		op := &o.running[i]
		if op.found {
			op.age += elapsed
		}
		if op.found = true; op.background {
			background = max(background, op.age)
		} else {
			foreground = max(foreground, op.age)
		}
	}
	return foreground, background
}

// Operations returns the record of this store's disk operations in progress.
func (s *Store) Operations() *Operations { return s.operations }
