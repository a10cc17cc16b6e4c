package actors_test

import (
	"bytes"
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// duringLongListing returns a pipeline that has begun to list the ephemeral nodes of `owner` below /l for `lister`. The request would be a
// direct read if it were short and set no watch.
func duringLongListing(t *testing.T, watch bool) (s *stepped, lister, owner *client) {
	s = newStepped(t)
	lister, owner = s.connect(nil), s.connect(nil)
	owner.call(messages.OpCreate, createRequest("/calm", 0))
	owner.call(messages.OpCreate, createRequest("/l", 0))
	owner.call(messages.OpMulti, jute.AppendMulti(nil, createsBelow("/l/child-with-a-long-name-", longListing, stage.FlagEphemeral)))
	s.manual = true
	lister.ask(messages.OpGetChildren2, getRequest("/l", watch))
	if !s.advance(3) || len(lister.take()) > 0 {
		t.Fatal("the listing has not paused")
	}
	return s, lister, owner
}

const longListing = 200

func wantLongListing(t *testing.T, got []frameIn, frames, children int) {
	t.Helper()
	if len(got) != frames || got[0].op != messages.OpGetChildren2 {
		t.Fatalf("got %v, want %d frames that start with the listing", got, frames)
	}
	d := jute.NewDecoder(got[0].body)
	if r := jute.DecodeChildrenReply(&d, got[0].op); len(r.Children) != children || int(r.Stat.NumChildren) != children {
		t.Errorf("got %d names and a count of %d, want %d", len(r.Children), r.Stat.NumChildren, children)
	}
}

func TestUnrelatedRequestsPassALongRead(t *testing.T) {
	s, lister, _ := duringLongListing(t, false)
	other := s.connect(nil)
	other.call(messages.OpExists, getRequest("/l", true))
	written := other.call(messages.OpSetData, setRequest("/calm", "x", -1))
	lister.call(messages.OpPing, nil)
	s.finish()
	got := lister.take()
	if wantLongListing(t, got, 1, longListing); got[0].zxid != written.zxid {
		t.Errorf("the reply has the zxid %v, but the ping before it had %v", got[0].zxid, written.zxid)
	}
}

func TestWriteToTheListedNodeWaitsForALongRead(t *testing.T) {
	for name, write := range map[string]recordOf{
		"create":      {messages.OpCreate, createRequest("/l/new", 0)},
		"multi":       {messages.OpMulti, jute.AppendMulti(nil, append(createsBelow("/calm/", 1, 0), createsBelow("/l/", 1, 0)...))},
		"large multi": {messages.OpMulti, jute.AppendMulti(nil, createsBelow("/l/", 3, 0))},
	} {
		t.Run(name, func(t *testing.T) {
			s, lister, writer := duringLongListing(t, true)
			other := s.connect(nil)
			before := other.call(messages.OpExists, getRequest("/l", false))
			writer.ask(write.op, write.body)
			writer.ask(messages.OpExists, getRequest("/l", false))
			s.advance(6)
			writer.call(messages.OpPing, nil)
			if got := other.call(messages.OpExists, getRequest("/l", true)); !bytes.Equal(got.body, before.body) || len(writer.Waiting) != 2 {
				t.Error("the write, or the read after it, has not waited")
			}
			s.finish()
			wantLongListing(t, lister.take(), 2, longListing) // the event follows the reply
			if got := writer.take(); len(got) != 2 || bytes.Equal(got[1].body, before.body) {
				t.Errorf("got %v, want the reply to the write and a read that shows it", got)
			}
			lister.ask(messages.OpGetChildren2, getRequest("/l", false))
			if s.settle(); len(lister.take()) != 1 {
				t.Error("the next long read was not answered")
			}
		})
	}
}

func TestLongReadPrecedesAWriteOfItsClient(t *testing.T) {
	s, lister, other := duringLongListing(t, false)
	lister.ask(messages.OpCreate, createRequest("/l/a", 0))
	lister.ask(messages.OpGetChildren2, getRequest("/l", false))
	lister.ask(messages.OpCreate, createRequest("/l/b", 0))
	for s.advance(1) {
		other.call(messages.OpExists, getRequest("/calm", true))
	}
	got := lister.take()
	wantLongListing(t, got, 4, longListing)
	wantLongListing(t, got[2:], 2, longListing+1)
}

func TestLongReadAndRejectionPrecedeTheNextTransaction(t *testing.T) {
	s, lister, other := duringLongListing(t, false)
	before := other.call(messages.OpExists, getRequest("/calm", false))
	lister.ask(messages.OpCreate, createRequest("/calm", 0))
	s.advance(1)
	other.ask(messages.OpDelete, (&jute.PathVersion{Path: "/calm", Version: -1}).Append(nil))
	s.finish()
	got := lister.take()
	wantLongListing(t, got, 2, longListing)
	if got[1].err != messages.ErrNodeExists || got[1].zxid != before.zxid {
		t.Errorf("got %v at %v, want that the node exists at %v", got[1], got[1].zxid, before.zxid)
	}
}

func TestBacklogAfterALongReadIsAppliedInSteps(t *testing.T) {
	const writes, maxPerStep = 200, 100
	s, _, writer := duringLongListing(t, false)
	other := s.connect(nil)
	for range writes {
		writer.ask(messages.OpSetData, setRequest("/l", "x", -1))
		s.settle()
	}
	for more := true; more; {
		more = s.advance(1)
		other.call(messages.OpExists, getRequest("/l", true))
		if n := len(writer.take()); n > maxPerStep {
			t.Fatalf("one step has applied %d batches", n)
		}
	}
	if len(writer.Waiting) > 0 {
		t.Errorf("%d writes have no reply", len(writer.Waiting))
	}
}
