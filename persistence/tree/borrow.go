package tree

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A borrower runs code that the server cannot trust to be short, or to stay away from the tree's lock. It holds no lock while it reads,
// and reads a view that shares the tree's memory. The writer waits for it briefly, and then continues on a copy of that memory.

const (
	// For drainTime after the writer has begun to wait, new reads wait for the writer, so that overlapping reads cannot starve it. They
	// cannot wait longer, because the writer may be waiting for a read that encloses them.
	drainTime = 2 * time.Millisecond

	// The writer waits a few times as long as a copy would take.
	minWait        = 20 * time.Millisecond
	maxWait        = time.Second
	bytesPerSecond = 256 << 20

	// A borrower may keep freeViews abandoned views alive, and more while they total less than viewBudget bytes.
	freeViews    = 2
	viewBudget   = 64 << 20
	viewOverhead = 1 << 20 // partly used chunks and blocks
)

// lending is the part of Shared that serves borrowers.
type lending struct {
	reads   atomic.Int32                  // in progress on the current view; increases only under Shared.mu
	barrier atomic.Pointer[chan struct{}] // new reads wait until it is closed
	drained chan struct{}                 // signaled when reads drops to zero

	stale bool // the writer sets it under Shared.mu

	mu        sync.Mutex
	reclaimed bool
	current   *loan
	borrowers map[string]*Borrower
}

// loan is a view and its readers.
type loan struct {
	view  Tree
	reads map[*Borrower]int
	bytes int64 // memory that only this view keeps alive; 0 while the view is the current one
}

// Borrower reads a shared tree on behalf of code that may block, or may read again while it reads. It is safe for concurrent use.
type Borrower struct {
	shared   *Shared
	overdue  func(waited time.Duration)
	returned sync.Cond // signaled when a waiting read may be able to continue

	views int // abandoned views that are still being read
	bytes int64

	overdueReads int // reads of those views
	waiting      int // reads that wait for the budget
	admissions   int // how often all waiting reads were admitted regardless of the budget
}

// Borrower returns the borrower with the given name, and creates it if necessary. The writer calls overdue, which must not block, when
// it stops waiting for one of the borrower's reads.
func (s *Shared) Borrower(name string, overdue func(waited time.Duration)) *Borrower {
	l := s.lending
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.borrowers[name] == nil {
		b := &Borrower{shared: s, overdue: overdue}
		b.returned.L = &l.mu
		l.borrowers[name] = b
	}
	return l.borrowers[name]
}

// Read calls f with a view of the tree, which does not change during the call. The view returns copies of slices, but f must not keep a
// Node. Read waits for a transaction that is being applied in steps, and while the borrower's overdue reads keep too much memory alive.
// After Reclaim, it returns without calling f.
func (b *Borrower) Read(f func(*Tree)) {
	switch l, private := b.borrow(); {
	case private != nil:
		view := &Tree{borrowed: true} // other readers use the same copy
		private.alias(view)
		f(view)
	case l != nil:
		defer b.giveBack(l)
		f(&l.view)
	}
}

// expose returns a slice of the tree's memory. A borrower receives a copy, so that it cannot alter the tree.
func expose[E any](t *Tree, s []E) []E {
	if t.borrowed {
		return slices.Clone(s)
	}
	return s
}

// borrow returns a loan, or a copy of the tree that the writer does not change. Both are nil after Reclaim.
func (b *Borrower) borrow() (_ *loan, private *Tree) {
	s, l := b.shared, b.shared.lending
	l.mu.Lock()
	b.awaitBudget()
	l.mu.Unlock()
	if barrier := l.barrier.Load(); barrier != nil {
		<-*barrier
	}
	t := s.readLock()
	defer s.mu.RUnlock()
	if t != s.tree {
		return nil, t
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.reclaimed {
		return nil, nil
	}
	if l.current == nil {
		l.current, l.stale = &loan{view: Tree{borrowed: true}, reads: map[*Borrower]int{}}, true
	}
	if l.stale {
		s.tree.alias(&l.current.view)
		l.stale = false
	}
	l.current.reads[b]++
	l.reads.Add(1)
	return l.current, nil
}

// awaitBudget waits while the borrower's abandoned views are too large. The caller holds lending.mu.
//
// A waiting read may be nested in an overdue one, which cannot return without it. All reads therefore continue when as many are waiting as
// are overdue. If they block too, twice as many must wait the next time, so the number of views grows only logarithmically.
func (b *Borrower) awaitBudget() {
	since := b.admissions
	for b.waiting++; since == b.admissions; b.returned.Wait() {
		switch {
		case b.views < freeViews || b.bytes < viewBudget || b.shared.lending.reclaimed:
			b.waiting--
			return
		case b.waiting >= b.overdueReads:
			b.waiting, b.admissions = 0, b.admissions+1
			b.returned.Broadcast()
			return
		}
	}
}

func (b *Borrower) giveBack(from *loan) {
	l := b.shared.lending
	l.mu.Lock()
	defer l.mu.Unlock()
	from.reads[b]--
	switch {
	case from == l.current:
		if l.reads.Add(-1) == 0 {
			select {
			case l.drained <- struct{}{}:
			default:
			}
		}
	default:
		if b.overdueReads--; from.reads[b] == 0 {
			b.views, b.bytes = b.views-1, b.bytes-from.bytes
		}
		b.returned.Broadcast()
	}
}

// recall makes sure that no borrower reads the tree's memory. The caller holds the write lock, which recall releases while it waits.
func (s *Shared) recall() {
	l := s.lending
	barrier := make(chan struct{})
	l.barrier.Store(&barrier)
	open := sync.OnceFunc(func() { l.barrier.Store(nil); close(barrier) })
	defer open()
	timeout := s.tree.waitBeforeCopy()
	opening, deadline := time.After(drainTime), time.After(timeout)
	for late := false; l.reads.Load() > 0; {
		if late {
			s.abandonView(timeout)
			return
		}
		s.mu.Unlock()
		select {
		case <-l.drained:
		case <-opening:
			open()
		case <-deadline:
			late = true
		}
		s.mu.Lock()
	}
}

// waitBeforeCopy returns how long to wait for another goroutine before the tree is copied instead.
func (t *Tree) waitBeforeCopy() time.Duration {
	return min(minWait+time.Duration(t.copySize()/(bytesPerSecond/1000))*time.Millisecond, maxWait)
}

// abandonView leaves the tree's memory to the reads in progress.
func (s *Shared) abandonView(waited time.Duration) {
	l := s.lending
	var overdue []*Borrower
	l.mu.Lock()
	l.current.bytes = s.tree.MemorySize() + viewOverhead
	for b, n := range l.current.reads { // each borrower is independent, so map order does not matter
		if n > 0 {
			b.views, b.bytes, b.overdueReads = b.views+1, b.bytes+l.current.bytes, b.overdueReads+n
			overdue = append(overdue, b)
		}
	}
	l.current = nil
	l.reads.Store(0)
	l.mu.Unlock()
	s.tree.unalias()
	for _, b := range overdue {
		b.overdue(waited)
	}
}

// Reclaim returns the tree for use without a lock, after the writer has stopped. Borrowers can no longer read it.
func (s *Shared) Reclaim() *Tree {
	s.Write(func(*Tree) {
		l := s.lending
		l.mu.Lock()
		defer l.mu.Unlock()
		l.reclaimed, l.current = true, nil
		for _, b := range l.borrowers { // each borrower is independent, so map order does not matter
			b.returned.Broadcast()
		}
	})
	return s.tree
}
