//go:build unix

package load

import (
	"time"

	"github.com/troupekeeper/troupe/bench/wire"
)

// outstanding is a request that has not received its reply yet.
type outstanding struct {
	sent time.Duration
	xid  int32
	key  uint32
	size int32 // of the frame, in bytes
	op   wire.Op
	own  bool // sent by the loop itself rather than by the load
}

// queue is a growable FIFO ring buffer of outstanding requests.
type queue struct {
	ring       []outstanding
	head, size int
}

func (q *queue) push(o outstanding) {
	if q.size == len(q.ring) {
		grown := make([]outstanding, max(4, 2*len(q.ring)))
		for i := range q.size {
			grown[i] = q.ring[(q.head+i)&(len(q.ring)-1)]
		}
		q.ring, q.head = grown, 0
	}
	q.ring[(q.head+q.size)&(len(q.ring)-1)] = o
	q.size++
}

// pop removes and returns the oldest request. The queue must not be empty.
func (q *queue) pop() outstanding {
	o := q.ring[q.head]
	q.head = (q.head + 1) & (len(q.ring) - 1)
	q.size--
	return o
}

// promotePing moves the oldest ping to the front, because its reply may overtake those to earlier requests. It reports whether
// there is one.
func (q *queue) promotePing() bool {
	at := func(i int) *outstanding { return &q.ring[(q.head+i)&(len(q.ring)-1)] }
	for i := range q.size {
		if ping := *at(i); ping.op == wire.OpPing {
			for ; i > 0; i-- {
				*at(i) = *at(i - 1)
			}
			*at(0) = ping
			return true
		}
	}
	return false
}

// oldest returns the oldest request without removing it.
func (q *queue) oldest() (outstanding, bool) {
	if q.size == 0 {
		return outstanding{}, false
	}
	return q.ring[q.head], true
}

// newest returns the most recently pushed request. The queue must not be empty.
func (q *queue) newest() *outstanding { return &q.ring[(q.head+q.size-1)&(len(q.ring)-1)] }

func (q *queue) clear() { q.head, q.size = 0, 0 }
