package zookeeper

import (
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
)

// Sums passes ZooKeeper's tree digests to the stage that applies the transactions. One goroutine calls Expect and another calls Take,
// both with increasing zxids. Each role of a server has its own Sums.
type Sums struct {
	newest *sum // owned by the caller of Expect
	taken  *sum // the last consumed entry; owned by the caller of Take
}

type sum struct {
	zxid messages.Zxid
	sum  uint64
	next atomic.Pointer[sum]
}

// NewSums creates an empty list.
func NewSums() *Sums {
	first := &sum{}
	return &Sums{newest: first, taken: first}
}

// Expect records the digest after a transaction. ZooKeeper 3.6 and later send digests, but not with every transaction.
func (s *Sums) Expect(zxid messages.Zxid, digest uint64) {
	next := &sum{zxid: zxid, sum: digest}
	s.newest.next.Store(next)
	s.newest = next
}

// Take returns the digest after a transaction, if there is one, and discards all entries up to that zxid.
func (s *Sums) Take(zxid messages.Zxid) (digest uint64, ok bool) {
	for next := s.taken.next.Load(); next != nil && next.zxid <= zxid; next = next.next.Load() {
		s.taken = next
		digest, ok = next.sum, next.zxid == zxid
	}
	return digest, ok
}
