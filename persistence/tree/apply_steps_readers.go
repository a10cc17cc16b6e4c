package tree

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// No reader changes the shared tree, and only Peek shows a part of a transaction. While the writer applies one in steps:
//
//   - ReadSystem shows the state before it, and never waits.
//   - AfterSteps notifies a reader that must not block.
//   - Read and Borrower.Read wait for the last step.
//
// A waiting reader may be the reason why the writer does not continue: the two may share a goroutine, or the reader may hold a lock that
// the writer's goroutine needs. If the writer takes no step for some time, the reader therefore copies the tree and reads the outcome of
// the transaction there. The transaction is committed, so the writer will reach the same state. Until then, LastZxid and ReadSystem are
// one transaction behind such a reader.

// stallChecks is the number of consecutive checks without a step after which the writer counts as stalled. One long timeout would also
// expire when the whole process was suspended.
const stallChecks = 4

// stepReaders is the part of a Partial that serves readers.
type stepReaders struct {
	singleThreaded bool
	systemSaved    bool
	system         *Tree // the system nodes before the transaction; nil if it changes none of them

	steps    atomic.Int64  // that the writer has completed; changes only under the write lock
	finished chan struct{} // closed after the last step

	copying sync.Once
	outcome atomic.Pointer[Tree] // a copy of the tree with the complete transaction; nil unless the writer has stalled

	mu        sync.Mutex
	callbacks []func()
	waiting   int // readers in awaitWriter
	released  bool
}

// SingleThreaded declares that the writer cannot take a step while a reader waits, as in a simulation. Read then copies the tree without
// waiting first. Call it before Shared.Begin.
func (p *Partial) SingleThreaded() { p.readers.singleThreaded = true }

// AfterSteps calls f when the writer has finished the transaction that it is applying in steps, or immediately if there is none. f may run
// on the writer's goroutine and must not block.
func (s *Shared) AfterSteps(f func()) {
	if p := s.partial.Load(); p == nil || !p.readers.subscribe(f) {
		f()
	}
}

// subscribe adds a callback and returns true, unless the transaction is finished.
func (r *stepReaders) subscribe(f func()) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.released {
		r.callbacks = append(r.callbacks, f)
	}
	return !r.released
}

// lockForWaiting takes the read lock for each waiting reader after the last step. The next transaction could otherwise begin before such a
// reader runs, any number of times.
func (s *Shared) lockForWaiting(r *stepReaders) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.released = true
	for range r.waiting {
		s.mu.RLock()
	}
}

// notify wakes all readers after lockForWaiting.
func (r *stepReaders) notify() {
	close(r.finished)
	for _, f := range r.callbacks {
		f()
	}
}

// addWaiting changes the number of waiting readers and returns true, unless the transaction is finished.
func (r *stepReaders) addWaiting(n int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waiting += n
	return !r.released
}

// readLock takes the read lock, and returns a tree that has no incomplete transaction.
func (s *Shared) readLock() *Tree {
	s.mu.RLock()
	for {
		p := s.partial.Load()
		if p == nil {
			return s.tree
		}
		if outcome := p.readers.outcome.Load(); outcome != nil {
			return outcome
		}
		if !s.awaitWriter(&p.readers) {
			p.readers.copying.Do(func() { s.copyOutcome(p) })
		}
	}
}

// awaitWriter waits for the last step, and returns false if the writer has stalled instead. The caller holds the read lock before and
// after the call.
func (s *Shared) awaitWriter(r *stepReaders) bool {
	if r.singleThreaded {
		return false
	}
	interval, seen := s.tree.waitBeforeCopy()/stallChecks, r.steps.Load()
	r.addWaiting(1)
	s.mu.RUnlock()
	for stalls := 0; stalls < stallChecks; {
		select {
		case <-r.finished:
			return true
		case <-time.After(interval):
		}
		stalls++
		if steps := r.steps.Load(); steps != seen {
			seen, stalls = steps, 0
		}
	}
	if !r.addWaiting(-1) {
		return true // lockForWaiting has counted this reader
	}
	s.mu.RLock()
	return r.steps.Load() != seen // a step that held the lock all this time was slow, but the writer has not stalled
}

// copyOutcome completes the transaction in a copy of the tree. The caller holds the read lock.
func (s *Shared) copyOutcome(p *Partial) {
	t := &Tree{}
	s.tree.alias(t)
	t.unalias()
	rest := &Partial{header: p.header, body: p.body, size: p.size, applied: p.applied}
	rest.Allocate()
	if rest.applied > 0 { // the check precedes the first change
		rest.checked = Operations(p.body)
	}
	for more := true; more; {
		more = rest.advance(t)
	}
	p.readers.outcome.Store(t)
}

// ReadSystem is like Read for a caller that uses only sessions, the last zxid and the nodes at /zookeeper, except quotas. It does not wait
// for a transaction that is being applied in steps, and shows the state before that transaction.
func (s *Shared) ReadSystem(f func(*Tree)) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if p := s.partial.Load(); p != nil && p.readers.system != nil {
		f(p.readers.system)
		return
	}
	f(s.tree)
}

// saveSystem copies the system nodes if the transaction changes one of them.
func (p *Partial) saveSystem(t *Tree) {
	if r := &p.readers; !r.systemSaved {
		r.systemSaved = true
		if changesSystem(p.body) {
			r.system = t.copySystem()
		}
	}
}

func changesSystem(body messages.TxnBody) bool {
	switch b := body.(type) {
	case *messages.MultiTxn:
		return slices.ContainsFunc(b.Ops, func(op messages.MultiOp) bool { return isSystem(messages.TxnPath(op.Body)) })
	case *messages.CloseSessionTxn:
		return slices.ContainsFunc(b.Paths, isSystem)
	}
	return false
}

func isSystem(path string) bool { return messages.HasPathPrefix(path, messages.SystemPath) }

// copySystem returns a tree with the root, /zookeeper and its descendants, except those of /zookeeper/quota. It shares the sessions with
// t, so it is valid until the last step of the next transaction.
func (t *Tree) copySystem() *Tree {
	c := newEmpty()
	c.zxid, c.sessions = t.zxid, t.sessions
	c.sessionDelay, c.tombstones.forked = t.sessionDelay, t.tombstones.forked
	c.copyNode(none, Node{t, rootSlot})
	system, exists := t.LookupString(messages.SystemPath)
	if !exists {
		return c
	}
	copies := map[uint32]uint32{system.slot: c.copyNode(rootSlot, system)} // by slot in t
	add := func(slot uint32) { copies[slot] = c.copyNode(copies[t.parent(slot)], Node{t, slot}) }
	quotas := t.find(messages.QuotaPath)
	for child := range system.Children {
		if child.slot == quotas {
			add(child.slot)
		} else {
			t.walk(child.slot, add)
		}
	}
	return c
}

// copyNode adds a node of another tree without its children, and returns its slot.
func (t *Tree) copyNode(parent uint32, n Node) uint32 {
	stat := n.Stat()
	slot := t.addNode(parent, string(n.Name()), newNode{
		data: n.Data(), acl: n.ACL(), owner: n.Owner(), aversion: stat.Aversion, zxid: stat.Czxid, time: stat.Ctime,
	})
	nd := t.nodes.at(slot)
	nd.mzxid, nd.times, nd.version = stat.Mzxid, t.timesOf(stat.Ctime, stat.Mtime), stat.Version
	if n.node().dir() != none {
		t.dirFor(slot).pzxid = stat.Pzxid
		t.setCreates(slot, n.Creates())
	}
	return slot
}
