package tree

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/messages"
)

const ownPath = messages.SystemPath + "/own"

// steppedTxn is a large transaction whose steps the test takes.
type steppedTxn struct {
	*Shared
	partial       *Partial
	before, after *Tree
}

// newSteppedTxn prepares a transaction that changes system nodes and others.
func newSteppedTxn(t *testing.T) *steppedTxn {
	build := func() *testTree {
		d := newTestTree(t)
		d.do(1, &messages.CreateSessionTxn{Timeout: 1000})
		for _, path := range []string{"/a", ownPath, ownPath + "/gone", ownPath + "/dir", ownPath + "/dir/leaf"} {
			d.create(path, "old")
		}
		d.createOwned(ownPath+"/ephemeral", messages.SessionOwner(1))
		d.remove(ownPath + "/dir/leaf")
		d.set(ownPath, "older")
		return d
	}
	d, after, txn := build(), build(), &messages.MultiTxn{}
	for i := range 3 {
		txn.Ops = append(txn.Ops,
			messages.MultiOp{Op: messages.OpCreate, Body: d.createTxn(fmt.Sprint("/a/", i), "new")},
			messages.MultiOp{Op: messages.OpSetData, Body: &messages.SetDataTxn{Path: ownPath, Data: fmt.Append(nil, i), Version: int32(2 + i)}})
	}
	txn.Ops = append(txn.Ops, messages.MultiOp{Op: messages.OpDelete, Body: &messages.DeleteTxn{Path: ownPath + "/gone"}})
	header := &messages.TxnHeader{Zxid: d.LastZxid() + 1}
	if err := after.Apply(header, txn, &after.out); err != nil {
		t.Fatal(err)
	}
	s := &steppedTxn{Shared: NewShared(d.Tree), partial: NewPartial(header, txn, 2), before: build().Tree, after: after.Tree}
	s.Prepare(s.partial)
	return s
}

// afterEachStep calls check with a transaction that is unfinished, once for each number of steps.
func afterEachStep(t *testing.T, singleThreaded bool, check func(*steppedTxn)) {
	for steps := 0; ; steps++ {
		s := newSteppedTxn(t)
		if singleThreaded {
			s.partial.SingleThreaded()
		}
		s.Begin(s.partial)
		for range steps {
			if !s.Advance() {
				return
			}
		}
		check(s)
		s.finishSteps()
		if _, err := s.partial.Result(); err != nil || s.Own().Digest() != s.after.Digest() {
			t.Fatalf("the writer has reached a wrong state after a read at step %d: %v", steps, err)
		}
	}
}

// The reader runs on the writer's goroutine, so it cannot wait for the writer.
func TestReaderTakesNoStep(t *testing.T) {
	t.Parallel()
	for _, singleThreaded := range []bool{true, false} {
		afterEachStep(t, singleThreaded, func(s *steppedTxn) {
			checked, applied, digest := s.partial.checked, s.partial.applied, s.Own().Digest()
			var seen []uint64
			for _, read := range []func(func(*Tree)){s.Read, s.Borrower("test", nil).Read} {
				read(func(t *Tree) { seen = append(seen, t.Digest()) })
			}
			s.ReadSystem(func(*Tree) {})
			if !s.Applying() || s.partial.checked != checked || s.partial.applied != applied || s.Own().Digest() != digest {
				t.Fatal("a reader has taken a step")
			}
			if want := s.after.Digest(); !slices.Equal(seen, []uint64{want, want}) {
				t.Fatalf("the readers saw the digests %x, want %x", seen, want)
			}
		})
	}
}

func TestConcurrentReadersSeeTheCompleteTransaction(t *testing.T) {
	afterEachStep(t, false, func(s *steppedTxn) {
		seen := make(chan uint64)
		for _, read := range []func(func(*Tree)){s.Read, s.Borrower("test", nil).Read} {
			go func() {
				var digest uint64
				read(func(t *Tree) { digest = t.Digest() })
				seen <- digest
			}()
		}
		runtime.Gosched()
		s.finishSteps()
		if a, b := <-seen, <-seen; a != s.after.Digest() || b != a {
			t.Fatalf("the readers saw the digests %x and %x, want %x", a, b, s.after.Digest())
		}
	})
}

// A reader that waits gets the state after that transaction, although the writer continues immediately.
func TestWaitingReaderPrecedesTheNextWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSteppedTxn(t)
		s.Begin(s.partial)
		var read atomic.Bool
		go s.Read(func(*Tree) { read.Store(true) })
		synctest.Wait()
		s.finishSteps()
		s.Write(func(*Tree) {
			if !read.Load() {
				t.Error("the next write has overtaken the reader")
			}
		})
	})
}

// waiting returns the number of readers that wait for the transaction.
func (s *steppedTxn) waiting() int {
	r := &s.partial.readers
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.waiting
}

// A step that holds the lock for longer than the timeout is not a stall, so the reader does not copy the tree.
func TestSlowStepCausesNoCopy(t *testing.T) {
	s := newSteppedTxn(t)
	s.Begin(s.partial)
	r := &s.partial.readers
	s.mu.RLock()
	continued := make(chan bool)
	go func() {
		defer s.mu.RUnlock()
		continued <- s.awaitWriter(r)
	}()
	s.mu.Lock() // a step starts as soon as the reader waits
	for s.waiting() > 0 {
		runtime.Gosched()
	}
	r.steps.Add(1)
	s.mu.Unlock()
	if !<-continued {
		t.Error("the reader takes the writer for stalled")
	}
}

// The lock is handed to many readers while several callers of Advance compete for it.
func TestWaitingReadersAndConcurrentSteps(t *testing.T) {
	const readers = 200
	for range 20 {
		s := newSteppedTxn(t)
		s.Begin(s.partial)
		var all sync.WaitGroup
		var complete atomic.Int64
		for range readers {
			all.Go(func() {
				s.Read(func(t *Tree) {
					if t.Digest() == s.after.Digest() {
						complete.Add(1)
					}
				})
			})
		}
		for s.waiting() < readers && s.partial.readers.outcome.Load() == nil {
			runtime.Gosched()
		}
		for range 4 {
			all.Go(s.finishSteps)
		}
		all.Wait()
		s.Write(func(*Tree) {}) // hangs if a read lock is left over
		if complete.Load() != readers {
			t.Fatalf("%d of %d readers saw the complete transaction", complete.Load(), readers)
		}
	}
}

// Programs may call Advance on several goroutines, and may return to Unlocked on the writer's goroutine.
func TestOtherCallersFinishATransaction(t *testing.T) {
	for name, finish := range map[string]func(*steppedTxn){
		"Advance": func(s *steppedTxn) {
			s.Begin(s.partial)
			var callers sync.WaitGroup
			for range 4 {
				callers.Go(s.finishSteps)
			}
			callers.Wait()
		},
		"Unlocked": func(s *steppedTxn) {
			s.Read(func(*Tree) { s.Unlocked(func() { s.Begin(s.partial) }) })
		},
	} {
		s := newSteppedTxn(t)
		finish(s)
		if s.Applying() || s.Own().Digest() != s.after.Digest() {
			t.Errorf("%s has not completed the transaction", name)
		}
	}
}

func TestReadSystemShowsTheStateBeforeTheTransaction(t *testing.T) {
	describe := func(t *Tree) (state []any) {
		system, _ := t.LookupString(messages.SystemPath)
		t.walk(system.slot, func(slot uint32) {
			n := Node{t, slot}
			state = append(state, t.path(slot), string(n.Data()), n.Stat(), n.ACL(), n.Owner())
		})
		return append(state, t.LastZxid(), t.Sessions())
	}
	afterEachStep(t, false, func(s *steppedTxn) {
		s.ReadSystem(func(read *Tree) {
			if got, want := describe(read), describe(s.before); !reflect.DeepEqual(got, want) {
				t.Fatalf("got %v, want %v", got, want)
			}
		})
	})
}

func TestAfterStepsCallsOnceAfterTheLastStep(t *testing.T) {
	afterEachStep(t, false, func(s *steppedTxn) {
		var seen []messages.Zxid
		note := func() { seen = append(seen, s.LastZxid()) }
		s.AfterSteps(note)
		s.finishSteps()
		s.AfterSteps(note)
		if want := s.after.LastZxid(); !slices.Equal(seen, []messages.Zxid{want, want}) {
			t.Fatalf("called at the zxids %v, want twice at %v", seen, want)
		}
	})
}
