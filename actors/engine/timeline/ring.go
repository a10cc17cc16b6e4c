package timeline

import (
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
)

// ringSize is the number of batches that a stage remembers, about one second's worth under load.
const ringSize = 2048

// ring records when a stage finished each of its recent batches. It has one writer at a time and any number of readers.
type ring struct {
	count atomic.Uint64
	notes [ringSize]note
}

// A note holds the zxid of the last transaction in a batch, and the time when the stage finished that batch, in monotonic microseconds.
type note struct{ last, at atomic.Int64 }

// add records a batch, unless it ends with the same transaction as the previous one.
func (r *ring) add(last messages.Zxid, at int64) {
	n := r.count.Load()
	if n > 0 && r.notes[(n-1)%ringSize].last.Load() == int64(last) {
		return
	}
	e := &r.notes[n%ringSize]
	e.last.Store(int64(last))
	e.at.Store(at)
	r.count.Store(n + 1)
}

// find returns the time when the batch containing z was finished, or 0 if the batch is unfinished or no longer in the ring. Zxids
// increase and most lookups are for recent batches, so find searches backward in doubling steps and then does a binary search within
// the last step.
func (r *ring) find(z messages.Zxid) int64 {
	n := r.count.Load()
	oldest := uint64(0)
	if n > ringSize-slack {
		oldest = n - (ringSize - slack)
	}
	has := func(i uint64) bool { return uint64(r.notes[i%ringSize].last.Load()) >= uint64(z) }
	if n == oldest || !has(n-1) {
		return 0
	}
	found, low := n-1, oldest // the note at index `found` covers z; notes below `low` do not, or are no longer in the ring
	for step := uint64(1); found >= oldest+step; step *= 2 {
		if !has(found - step) {
			low = found - step + 1
			break
		}
		found -= step
	}
	for low < found {
		if middle := low + (found-low)/2; has(middle) {
			found = middle
		} else {
			low = middle + 1
		}
	}
	if found == oldest && oldest > 0 {
		return 0 // the transaction may belong to an earlier batch
	}
	return r.notes[found%ringSize].at.Load()
}

// slack is the number of oldest notes that readers skip, because they may be overwritten concurrently.
const slack = 16
