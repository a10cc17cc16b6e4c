package engine

// FIFO is a first-in, first-out queue that reuses its memory. Memory allocated for a burst is freed when the queue becomes empty.
type FIFO[T any] struct {
	All  []T
	head int // number of elements already removed from the front
}

// fifoKept is the maximum capacity, in items, that an empty queue retains.
const fifoKept = 4096

// Len returns the number of items.
func (q *FIFO[T]) Len() int { return len(q.All) - q.head }

// Items returns the queued items, oldest first. The slice is valid until the next call on the queue.
func (q *FIFO[T]) Items() []T { return q.All[q.head:] }

// Add appends an item.
func (q *FIFO[T]) Add(item T) {
	if q.head > 0 && len(q.All) == cap(q.All) && q.head >= len(q.All)/2 {
		n := copy(q.All, q.All[q.head:])
		clear(q.All[n:])
		q.All, q.head = q.All[:n], 0
	}
	q.All = append(q.All, item)
}

// First returns the oldest item; the queue must not be empty.
func (q *FIFO[T]) First() *T { return &q.All[q.head] }

// Drop removes the n oldest items.
func (q *FIFO[T]) Drop(n int) {
	clear(q.All[q.head : q.head+n])
	if q.head += n; q.head < len(q.All) {
		return
	}
	q.All, q.head = q.All[:0], 0
	if cap(q.All) > fifoKept {
		q.All = nil
	}
}

// Cut truncates the queue to its first n items.
func (q *FIFO[T]) Cut(n int) {
	clear(q.All[q.head+n:])
	q.All = q.All[:q.head+n]
}

// BatchCap returns the initial capacity for a new batch, to avoid growing the slice repeatedly. Load changes slowly, so the capacity is
// the size of the last batch, or the number of items already present if that number is larger.
func BatchCap(last, now int) int { return max(min(last, maxBatchCap), now) }

// maxBatchCap keeps one burst from making all later batches large.
const maxBatchCap = 1024
