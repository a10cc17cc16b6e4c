package tree

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// The writer applies a large transaction in steps, and releases the lock between them. Only Peek shows the tree in that state.
// apply_steps_readers.go has the other kinds of reads.

// Partial is a transaction that is applied in steps.
type Partial struct {
	header *messages.TxnHeader
	body   messages.TxnBody
	out    Result
	check  multiCheck
	size   int // operations per step

	checked, applied int  // operations so far
	singleUntil      int  // earlier operations are not applied in groups, because each is likely to compact a block
	setsACL          bool // a changed ACL leaves no zxid in its node
	err              error

	readers stepReaders
}

// Operations returns the number of operations of a transaction that Shared.Begin accepts, and 0 for any other.
func Operations(body messages.TxnBody) int {
	switch b := body.(type) {
	case *messages.MultiTxn:
		return len(b.Ops)
	case *messages.CloseSessionTxn:
		return len(b.Paths)
	}
	return 0
}

// NewPartial prepares a transaction for Shared.Begin. A step has `size` operations, and the transaction must have more than that.
func NewPartial(h *messages.TxnHeader, body messages.TxnBody, size int) *Partial {
	if size < 1 || Operations(body) <= size {
		panic("tree: the transaction cannot be divided into steps")
	}
	return &Partial{header: h, body: body, size: size, readers: stepReaders{finished: make(chan struct{})}}
}

// Allocate obtains the memory for the steps, which takes long for a large transaction. It may run in parallel with Unchanged.
func (p *Partial) Allocate() {
	n := Operations(p.body)
	p.out.Changes = make([]Change, 0, n)
	if _, multi := p.body.(*messages.MultiTxn); multi {
		p.out.Ops = make([]OpResult, 0, n)
		p.check.begin(n)
	}
}

// Prepare is like Partial.Allocate, and also does the slow part of Begin. Only the writer may call it, and no write may follow before
// Begin. It may run in parallel with reads.
func (s *Shared) Prepare(p *Partial) {
	p.Allocate()
	p.saveSystem(s.tree)
}

// Begin starts to apply a transaction in steps, after Prepare or Allocate. Only the writer may call it. Until Advance has returned false,
// the writer must read the tree only with Peek.
func (s *Shared) Begin(p *Partial) {
	s.Write(func(t *Tree) {
		p.err = t.checkZxid(p.header)
		if p.err == nil {
			p.saveSystem(t)
			s.partial.Store(p)
		}
	})
}

// Applying reports whether a transaction is being applied in steps. Read may then take long.
func (s *Shared) Applying() bool { return s.partial.Load() != nil }

// Advance runs the next step of the transaction that is being applied, if any, and reports whether steps remain. The server calls it only
// from the writer.
func (s *Shared) Advance() (more bool) {
	p := s.partial.Load()
	if p == nil {
		return false
	}
	if s.step(p) {
		p.readers.notify()
	}
	return s.Applying()
}

// step runs a step unless a concurrent call has finished the transaction, and reports whether that step was the last one.
func (s *Shared) step(p *Partial) (last bool) {
	s.entry.Lock()
	defer s.entry.Unlock()
	last = s.lockedStep(p)
	if last {
		s.lockForWaiting(&p.readers)
	}
	return last
}

func (s *Shared) lockedStep(p *Partial) (last bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.partial.Load() != p {
		return false
	}
	defer p.readers.steps.Add(1) // a reader must see progress after a slow step
	if p.advance(s.tree) {
		return false
	}
	s.zxid.Store(uint64(s.tree.zxid))
	s.partial.Store(nil)
	return true
}

func (s *Shared) finishSteps() {
	for s.Advance() {
		runtime.Gosched() // otherwise this goroutine retakes the lock before those that it has woken can run
	}
}

// Peek is like Read, but does not wait for a transaction that is being applied in steps. The sessions and the last zxid are those before
// that transaction. Nodes may show a part of it.
func (s *Shared) Peek(f func(*Tree)) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	f(s.tree)
}

// Result returns the outcome that Tree.Apply would have. It is valid once Advance has returned false.
func (p *Partial) Result() (Result, error) { return p.out, p.err }

// advance runs one step and reports whether more remain. The last step completes the transaction.
func (p *Partial) advance(t *Tree) (more bool) {
	more, err := p.step(t)
	if more && err == nil {
		return true
	}
	p.err = t.endApply(p.header, p.body, &p.out, err)
	return false
}

func (p *Partial) step(t *Tree) (more bool, err error) {
	defer func() {
		if reason := recover(); reason != nil { // the transaction must end, because readers are waiting for it
			err = fmt.Errorf("panic: %v\n%s", reason, debug.Stack())
		}
	}()
	n := Operations(p.body)
	if m, multi := p.body.(*messages.MultiTxn); multi && p.checked < n {
		from := p.checked
		p.checked = min(from+p.size, n)
		return true, p.check.run(t, m, from, p.checked)
	}
	// Moved entries count as operations, because deletes in random order make all blocks of the arena due for compaction at the same time.
	t.moves = 0
	for end := p.applied + p.size; err == nil && p.applied < n && p.applied+t.moves < end; {
		group, moves := min(p.size, PrefetchGroup), t.moves
		if p.applied < p.singleUntil {
			group = 1
		}
		if err = p.apply(t, p.applied, min(p.applied+group, n)); t.moves > moves {
			p.singleUntil = p.applied + 2*PrefetchGroup
		}
	}
	return p.applied < n, err
}

func (p *Partial) apply(t *Tree, from, to int) (err error) {
	switch b := p.body.(type) {
	case *messages.MultiTxn:
		for _, op := range b.Ops[from:to] {
			if _, sets := op.Body.(*messages.SetACLTxn); sets {
				p.setsACL = true
			}
		}
		err = t.applyOps(p.header, b, from, to, &p.out)
	case *messages.CloseSessionTxn:
		t.closeSession(p.header, b, from, to, &p.out)
	}
	p.applied = to
	return err
}

// Unchanged reports whether the node at a path, or its absence, is certain to be the same as before the transaction. That includes the
// names of its children. Call it within Peek, before the next transaction is applied.
func (p *Partial) Unchanged(t *Tree, path string) bool {
	if p.setsACL || !strings.HasPrefix(path, messages.RootPath) || messages.HasPathPrefix(path, messages.QuotaPath) {
		return false // the usage of a quota changes without a zxid, too
	}
	slot := uint32(rootSlot)
	for name := range strings.SplitSeq(path[1:], "/") {
		child := t.findChild(slot, name)
		if child == none {
			break // a deletion at or below this name would have changed the pzxid
		}
		slot = child
	}
	return !p.Changed(Node{t, slot})
}

// Changed reports whether the transaction has created a node, set its data, or created or deleted one of its children.
func (p *Partial) Changed(n Node) bool {
	return n.Mzxid() == p.header.Zxid || n.Pzxid() == p.header.Zxid
}
