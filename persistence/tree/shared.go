package tree

import (
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
)

// Shared lets other goroutines read a tree that one writer changes. The writer is the actor final; prep, the
// snapshotter and the commands read.
type Shared struct {
	mu sync.RWMutex
	// entry is held while the write lock is requested, and while a finished transaction takes read locks for its readers. A request between
	// two of those read locks would block the second one forever.
	entry sync.Mutex
	tree  *Tree
	zxid  atomic.Uint64

	partial atomic.Pointer[Partial] // changes only under the write lock; see apply_steps.go
	lending *lending                // a pointer keeps Shared comparable
}

// NewShared takes the tree over: from now on nobody may use it but through the result.
func NewShared(t *Tree) *Shared {
	t.cursors = nil // those of an earlier writer
	s := &Shared{tree: t, lending: &lending{drained: make(chan struct{}, 1), borrowers: map[string]*Borrower{}}}
	s.zxid.Store(uint64(t.LastZxid()))
	return s
}

// Read calls f while no write runs. f must not keep a Node, nor the bytes that Data returns or that EachChild yields: a
// later write changes them. What ACL returns may be kept. f must be short, the writer waits for it.
//
// Read waits for a transaction that is being applied in steps. A caller that shares the writer's goroutine should use Peek, ReadSystem or
// AfterSteps instead, because it stalls the writer and then pays for a copy of the tree.
func (s *Shared) Read(f func(*Tree)) {
	t := s.readLock()
	defer s.mu.RUnlock()
	f(t)
}

// Unlocked calls f without the lock of the Read in which it is called. The tree may change meanwhile, which invalidates all nodes. If f
// returns while a transaction is being applied in steps, Unlocked waits until the writer has finished it. If the writer stalls,
// Unlocked takes the remaining steps itself. The server never needs that, because its only caller does not return during a transaction.
func (s *Shared) Unlocked(f func()) {
	s.mu.RUnlock()
	func() {
		defer s.mu.RLock() // Read releases the lock even if f panics
		f()
	}()
	for p := s.partial.Load(); p != nil; p = s.partial.Load() {
		if !s.awaitWriter(&p.readers) {
			s.mu.RUnlock()
			s.finishSteps()
			s.mu.RLock()
		}
	}
}

// Write calls f alone with the tree. Only the one writer may call it. It first finishes a transaction that is being applied in steps.
func (s *Shared) Write(f func(*Tree)) {
	s.finishSteps()
	s.entry.Lock()
	s.mu.Lock()
	s.entry.Unlock()
	defer s.mu.Unlock()
	if s.lending.reads.Load() > 0 {
		s.recall()
	}
	s.lending.stale = true
	defer func() { s.zxid.Store(uint64(s.tree.LastZxid())) }()
	f(s.tree)
}

// Own is the tree for the one writer's own reads: nobody else changes it, so the writer needs no lock to look.
func (s *Shared) Own() *Tree { return s.tree }

// LastZxid is the last transaction that a finished Write has applied. It takes no lock.
func (s *Shared) LastZxid() messages.Zxid { return messages.Zxid(s.zxid.Load()) }
