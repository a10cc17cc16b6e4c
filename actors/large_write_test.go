package actors_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// stepped is a pipeline whose stages take the next step of a large write only when the test allows it.
type stepped struct {
	*pipeline
	manual bool
	held   []*actor.PID
}

type allowedStep struct{ actor.Context }

func (allowedStep) Message() any { return engine.Continue{} }

func newStepped(t *testing.T) *stepped {
	s := &stepped{}
	s.pipeline = newPipeline(t, pipelineOptions{
		set: func(o *stage.Options) {
			o.StepSize, o.Prep.EnforceQuota = 2, true
			o.SetKeeper(stage.NewKeeper(true))
		},
		wrap: func(_ string, inner actor.Actor) actor.Actor {
			return actor.ReceiveFunc(func(ctx actor.Context) {
				if _, step := ctx.Message().(engine.Continue); step && s.manual {
					s.held = append(s.held, ctx.Self())
					return
				}
				if _, allowed := ctx.Message().(allowedStep); allowed {
					ctx = allowedStep{ctx}
				}
				inner.Receive(ctx)
			})
		},
	})
	return s
}

// advance allows up to n steps, and reports whether more are waiting.
func (s *stepped) advance(n int) bool {
	for s.settle(); n > 0 && len(s.held) > 0; n-- {
		s.rt.System.Root.Send(s.held[0], allowedStep{})
		s.held = s.held[1:]
		s.settle()
	}
	return len(s.held) > 0
}

func (s *stepped) finish() {
	s.manual = false
	s.advance(len(s.held))
}

func createsBelow(parent string, n int, flags int32) (ops []jute.MultiOp) {
	for i := range n {
		record := jute.CreateRequest{Path: fmt.Sprint(parent, i), ACL: actortest.OpenACL(), Flags: flags}
		ops = append(ops, jute.MultiOp{Op: messages.OpCreate, Record: record})
	}
	return ops
}

// writer returns a client that has created the tree for largeWrites.
func (s *stepped) writer() *client {
	c := s.connect(nil)
	for _, path := range []string{"/calm", "/w", "/w/dir", "/v", "/v/value"} {
		c.call(messages.OpCreate, createRequest(path, 0))
	}
	c.call(messages.OpMulti, jute.AppendMulti(nil, createsBelow("/w/dir/e", 6, stage.FlagEphemeral)))
	return c
}

type recordOf struct {
	op   messages.OpCode
	body []byte
}

var largeWrites = map[string]recordOf{
	"multi": {messages.OpMulti, jute.AppendMulti(nil, slices.Concat([]jute.MultiOp{
		{Op: messages.OpDelete, Record: jute.PathVersion{Path: "/w/dir/e0", Version: -1}},
		{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: "/v/value", Data: []byte("first"), Version: -1}},
	}, createsBelow("/w/n", 4, 0), []jute.MultiOp{
		{Op: messages.OpTryRemove, Record: jute.PathVersion{Path: "/w/n0", Version: -1}},
		{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: "/v/value", Data: []byte("last"), Version: -1}},
	}))},
	"removal": {messages.OpRemoveRecursive, (&jute.RemoveRecursiveRequest{Path: "/w/dir", Limit: 100}).Append(nil)},
	"close":   {messages.OpCloseSession, nil},
}

// readsOf returns every form of a read of one path. The first sets a watch, and the last two show a subtree.
func readsOf(path string) []recordOf {
	plain := jute.PathWatch{Path: []byte(path)}
	list := jute.ListRequest{Version: jute.ListUnordered, Path: plain.Path, WithStat: true, WithData: true, Limit: 100}
	return []recordOf{
		{messages.OpExists, getRequest(path, true)}, {messages.OpGetData, plain.Append(nil)}, {messages.OpGetChildren2, plain.Append(nil)},
		{messages.OpGetACL, jute.AppendString(nil, path)},
		{messages.OpFilteredListWithStats, list.Append(nil, messages.OpFilteredListWithStats)},
		{messages.OpListWithOptions, list.Append(nil, messages.OpListWithOptions)},
		{messages.OpMultiRead, jute.AppendMulti(nil, []jute.MultiOp{
			{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte("/calm")}}, {Op: messages.OpGetData, Record: plain},
		})},
		{messages.OpListRecursive, list.Append(nil, messages.OpListRecursive)}, {messages.OpGetAllChildrenNumber, jute.AppendString(nil, path)},
	}
}

// atEveryStep calls check for each large write and each number of its steps. The function `begin` sends the write and runs those steps.
func atEveryStep(t *testing.T, check func(t *testing.T, s *stepped, w *client, begin func())) {
	for name, write := range largeWrites {
		t.Run(name, func(t *testing.T) {
			partial := 0
			for n, more := 0, true; more; n++ {
				s := newStepped(t)
				w := s.writer()
				check(t, s, w, func() {
					s.manual = true
					w.ask(write.op, write.body)
					if more = s.advance(n); s.view.Load().Tree.Applying() {
						partial++
					}
				})
				s.finish()
			}
			if partial < 2 {
				t.Errorf("the write was applied in %d steps", partial+1)
			}
		})
	}
}

func TestOtherClientsAreServedDuringALargeWrite(t *testing.T) {
	atEveryStep(t, func(t *testing.T, s *stepped, _ *client, begin func()) {
		reader, waiting := s.connect(nil), s.connect(nil)
		begin()
		for _, read := range slices.Concat(readsOf("/calm")[:7], readsOf("/calm/missing")[:7]) {
			reader.call(read.op, read.body)
		}
		waiting.ask(messages.OpSetData, setRequest("/calm", "x", -1))
		s.settle()
		waiting.call(messages.OpPing, nil)
		s.finish()
		if len(waiting.take()) > 1 || len(waiting.Waiting) > 0 {
			t.Error("the later write was not answered once")
		}
	})
}

func TestReadsShowALargeWriteWholeOrNotAtAll(t *testing.T) {
	slowtest.Mark(t)
	var reads []recordOf
	for _, path := range []string{"/", "/v", "/v/value", "/w", "/w/n0", "/w/n3", "/w/dir", "/w/dir/e0", "/w/dir/e5"} {
		reads = append(reads, readsOf(path)...)
	}
	same := func(a, b frameIn) bool { return a.zxid == b.zxid && a.err == b.err && bytes.Equal(a.body, b.body) }
	atEveryStep(t, func(t *testing.T, s *stepped, _ *client, begin func()) {
		clients, before := make([]*client, len(reads)), make([]frameIn, len(reads))
		for i := range reads {
			clients[i] = s.connect(nil)
		}
		for i, read := range reads {
			before[i] = clients[i].call(read.op, read.body)
		}
		begin()
		for i, read := range reads {
			clients[i].ask(read.op, read.body)
			clients[i].ask(messages.OpGetData, getRequest("/calm", false)) // the client checks the order of the replies and of their zxids
		}
		s.settle()
		s.finish()
		for i, read := range reads {
			got := clients[i].take()
			at := slices.IndexFunc(got, func(f frameIn) bool { return f.op == read.op })
			after := clients[i].call(read.op, read.body)
			if old := same(got[at], before[i]); !old && !same(got[at], after) || old && at > 0 {
				t.Fatalf("%v %q: received %v, which is neither the old nor the new state", read.op, read.body, got)
			}
		}
	})
}

func TestWatchSetDuringALargeWriteMissesNoChange(t *testing.T) {
	atEveryStep(t, func(t *testing.T, s *stepped, _ *client, begin func()) {
		c := s.connect(nil)
		begin()
		c.ask(messages.OpExists, getRequest("/w/dir/e0", true))
		s.settle()
		s.finish()
		got := c.take()
		if missed := got[0].err == messages.ErrOK && len(got) != 2; missed || got[0].err != messages.ErrOK && len(got) != 1 {
			t.Fatalf("received %v", got)
		}
	})
}

// Snapshots, operators' commands and the next role use the tree without knowing of steps.
func TestOtherUsersOfTheTreeSeeNoPartOfALargeWrite(t *testing.T) {
	slowtest.Mark(t)
	for name, digest := range map[string]func(*stepped, *tree.Shared) uint64{
		"read": func(_ *stepped, shared *tree.Shared) (sum uint64) {
			shared.Read(func(t *tree.Tree) { sum = t.Digest() })
			return sum
		},
		"borrow": func(_ *stepped, shared *tree.Shared) (sum uint64) {
			shared.Borrower("test", nil).Read(func(t *tree.Tree) { sum = t.Digest() })
			return sum
		},
		"stop": func(s *stepped, shared *tree.Shared) uint64 {
			s.stop()
			return shared.Own().Digest()
		},
	} {
		t.Run(name, func(t *testing.T) {
			atEveryStep(t, func(t *testing.T, s *stepped, _ *client, begin func()) {
				shared := s.view.Load().Tree
				before := shared.Own().Digest()
				begin()
				last := shared.LastZxid()
				seen := digest(s, shared)
				if name != "stop" && shared.LastZxid() != last {
					t.Fatal("the reader finished the write")
				}
				s.finish()
				if shared.Applying() || (seen != before && seen != shared.Own().Digest()) {
					t.Fatal("the tree showed a part of the write")
				}
			})
		})
	}
}

// The tree applies the first write while prep validates the second.
func TestLargeWriteDuringWhichTheTreeChanges(t *testing.T) {
	second := map[string]struct {
		recordOf
		children int
	}{
		"up to a quota": {recordOf{messages.OpMulti, jute.AppendMulti(nil, createsBelow("/w/dir/b", 30, 0))}, 46},
		"removal":       {largeWrites["removal"], 0},
		"close":         {largeWrites["close"], 0},
	}
	for name, write := range second {
		for n, more := 0, true; more; n++ {
			s := newStepped(t)
			c := s.writer()
			for _, path := range []string{"/w", "/w/dir", "/w/dir/zookeeper_limits", "/w/dir/zookeeper_stats"} {
				c.call(messages.OpCreate, createRequest(messages.QuotaPath+path, 0))
			}
			c.call(messages.OpSetData, setRequest(messages.QuotaPath+"/w/dir/zookeeper_limits", "count=-1,bytes=-1=;countHardLimit=47", -1))
			s.manual = true
			c.ask(messages.OpMulti, jute.AppendMulti(nil, createsBelow("/w/dir/a", 10, stage.FlagEphemeral)))
			more = s.advance(n)
			c.ask(write.op, write.body)
			s.advance(1000)
			s.finish()
			children := 0
			if dir, ok := s.view.Load().Tree.Own().LookupString("/w/dir"); ok {
				children = dir.NumChildren()
			}
			if children != write.children {
				t.Fatalf("%s after %d steps: %d children remain, want %d", name, n, children, write.children)
			}
			if children > 0 && c.call(messages.OpCreate, createRequest("/w/dir/more", 0)).err != messages.ErrQuotaExceeded {
				t.Fatal("the quota is not enforced")
			}
		}
	}
}

// A client that has seen a zxid does not ask for that transaction's events when it reconnects.
func TestNoReplyHasTheZxidOfALargeWriteBeforeItsEvents(t *testing.T) {
	atEveryStep(t, func(t *testing.T, s *stepped, _ *client, begin func()) {
		c := s.connect(nil)
		c.call(messages.OpExists, getRequest("/w/n3", true))
		before := c.call(messages.OpExists, getRequest("/w/dir/e5", true)).zxid
		begin()
		c.ask(messages.OpGetData, getRequest("/calm", false))
		s.settle()
		s.finish()
		if got := c.take(); len(got) != 2 || (got[0].op == messages.OpGetData) != (c.Zxid == before) {
			t.Fatalf("received %v with zxid %v after %v", got, c.Zxid, before)
		}
	})
}

// Logins and custom stages read the server's own nodes on the stages' loop.
func TestSystemNodesAreReadDuringALargeWrite(t *testing.T) {
	for _, parent := range []string{"/w", messages.SystemPath + "/own"} {
		s := newStepped(t)
		w, shared := s.writer(), s.view.Load().Tree
		w.call(messages.OpCreate, createRequest(messages.SystemPath+"/own", 0))
		s.manual = true
		w.ask(messages.OpMulti, jute.AppendMulti(nil, createsBelow(parent+"/n", 10, 0)))
		for begun := false; !begun && s.advance(1); {
			_, begun = shared.Own().LookupString(parent + "/n0")
		}
		shared.ReadSystem(func(read *tree.Tree) {
			if own, _ := read.LookupString(messages.SystemPath + "/own"); own.NumChildren() > 0 || !shared.Applying() {
				t.Errorf("the read showed or finished a write to %s", parent)
			}
		})
		s.finish()
	}
}

// Prep waits while the final stage applies a transaction. It stops first in a change of leader, and in any order otherwise.
func TestPrepTakesNoStepOfTheFinalStage(t *testing.T) {
	slowtest.Mark(t)
	for lead := range 30 { // the steps by which the first write precedes the second
		for n, more := 0, true; more; n += 5 {
			s := newStepped(t)
			first, second, view := s.writer(), s.connect(nil), s.view.Load()
			s.manual = true
			first.ask(messages.OpMulti, jute.AppendMulti(nil, createsBelow("/w/a", 10, 0)))
			s.advance(lead)
			second.ask(messages.OpMulti, jute.AppendMulti(nil, createsBelow("/w/b", 10, 0)))
			more = s.advance(n)
			digest := view.Tree.Own().Digest()
			if view.Tree.Applying() {
				s.rt.System.Root.Stop(view.Writes)
				s.settle()
				if view.Tree.Own().Digest() != digest || s.rt.Metrics.Panics.Load() > 0 {
					t.Fatalf("after %d and %d steps, prep changed the tree or panicked while it stopped", lead, n)
				}
			}
			s.finish()
		}
	}
}

func TestLongReadDoesNotOvertakeALargeWrite(t *testing.T) {
	atEveryStep(t, func(t *testing.T, s *stepped, _ *client, begin func()) {
		c := s.connect(nil)
		begin()
		read := jute.MultiOp{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte("/calm")}}
		c.ask(messages.OpMultiRead, jute.AppendMulti(nil, slices.Repeat([]jute.MultiOp{read}, 100)))
		if s.settle(); len(c.take()) > 0 {
			t.Fatal("the read was answered in one step")
		}
		if s.finish(); len(c.take()) != 1 {
			t.Fatal("the read was not answered")
		}
	})
}

// With many watchers, a socket write for each step would make the transaction a hundred times slower.
func TestEventsOfALargeWriteAreSentTogether(t *testing.T) {
	s := newStepped(t)
	w, watcher := s.writer(), s.connect(nil)
	watcher.call(messages.OpAddWatch, jute.AppendInt(jute.AppendString(nil, "/w"), int32(messages.WatchPersistentRecursive)))
	s.manual = true
	w.ask(messages.OpMulti, jute.AppendMulti(nil, createsBelow("/w/n", 20, 0)))
	var events []frameIn
	for more := true; more && len(events) == 0; events = watcher.take() {
		more = s.advance(1)
	}
	if s.finish(); len(events) != 20 {
		t.Errorf("the first output has %d of 20 events", len(events))
	}
}

// The final stage must not keep all events of a write for every watcher, because no limit on unread output applies there.
func TestEventsOfAVeryLargeWriteAreSentInParts(t *testing.T) {
	const creates, maxPart = 600, 300
	parent := "/w/" + strings.Repeat("p", 1000)
	for _, interleaved := range []bool{false, true} { // events for another watcher prevent sharing
		s := newStepped(t)
		w, watcher := s.writer(), s.connect(nil)
		w.call(messages.OpCreate, createRequest(parent, 0))
		watcher.call(messages.OpAddWatch, jute.AppendInt(jute.AppendString(nil, "/w"), int32(messages.WatchPersistentRecursive)))
		if interleaved {
			s.connect(nil).call(messages.OpAddWatch, jute.AppendInt(jute.AppendString(nil, parent), int32(messages.WatchPersistent)))
		}
		s.manual = true
		w.ask(messages.OpMulti, jute.AppendMulti(nil, createsBelow(parent+"/n", creates, 0)))
		events, largest := 0, 0
		for more := true; more; {
			more = s.advance(1)
			n := len(watcher.take())
			events, largest = events+n, max(largest, n)
		}
		s.finish()
		if events != creates || largest > maxPart || (interleaved && largest > maxPart/10) {
			t.Errorf("interleaved %v: %d of %d events arrived, up to %d in one part", interleaved, events, creates, largest)
		}
	}
}
