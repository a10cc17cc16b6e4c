package commit

import (
	"reflect"
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

func readOf(session messages.SessionID) messages.Request {
	return messages.Request{Session: session, Op: messages.OpGetData}
}

func writeOf(session messages.SessionID, id messages.RequestID) messages.Request {
	return messages.Request{Session: session, Ticket: id, Op: messages.OpSetData}
}

func submit(p *Processor, items ...messages.Request) { p.Submit(items) }

// commitNext commits one transaction for each request id, in a single message.
func commitNext(p *Processor, ids ...messages.RequestID) {
	items := make([]messages.Proposal, len(ids))
	for i, id := range ids {
		items[i].Header.Zxid, items[i].Ticket = p.last+messages.Zxid(i+1), id
	}
	p.Committed(items)
}

func TestOneBatchHoldsEverythingSinceTheLastFlush(t *testing.T) {
	p := New(7)
	submit(p, writeOf(1, 1), writeOf(1, 2))
	if out := p.Flush(); out != nil || p.Waiting() != 1 {
		t.Fatalf("sent %v with %d sessions waiting, want nothing and 1", out, p.Waiting())
	}
	submit(p, readOf(2), readOf(3))
	commitNext(p, 1)
	p.Completed([]messages.Completion{{Ticket: 99}, {Ticket: 2, Err: messages.ErrNoNode}})
	out := p.Flush()
	if len(out) != 1 || len(out[0].Msg.(*messages.Deliveries).Items) != 4 || p.Waiting() != 0 {
		t.Errorf("%d sessions wait after %d batches:\n%s", p.Waiting(), len(out), describe(out))
	}
}

func TestEachCompletionOfAMessageIsHandled(t *testing.T) {
	p := New(7)
	submit(p, writeOf(1, 1), writeOf(2, 2), writeOf(3, 3))
	p.Completed([]messages.Completion{{Ticket: 1, After: 7}, {Ticket: 2, After: 8}, {Ticket: 3, After: 9}})
	for i, want := range []string{
		"answer request 1 of session 0x1\n",
		"apply 0x8\nanswer request 2 of session 0x2\n",
		"apply 0x9\nanswer request 3 of session 0x3\n",
	} {
		if i > 0 {
			commitNext(p, 0)
		}
		if got := describe(p.Flush()); got != want {
			t.Errorf("step %d: got %q, want %q", i, got, want)
		}
	}
	if p.early != nil {
		t.Error("the list of early rejections was not released")
	}
}

// The leader knows nothing of the answers to handshakes, so their barriers are resubmitted in their place.
func TestResubmitOmitsReadsAndTranslatesHandshakes(t *testing.T) {
	p := New(7)
	open := stage.HandshakeAnswer{Kind: stage.OpenLocal}.Request(1, 1, 1)
	resume := stage.HandshakeAnswer{Kind: stage.Resume}.Request(2, 2, 2)
	submit(p, open, readOf(1), resume)
	got := p.Resubmit(func(messages.ConnID) bool { return true })
	if want := []messages.Request{stage.QuorumCheck(&open), stage.Barrier(&resume)}; !reflect.DeepEqual(got, want) {
		t.Errorf("resubmitted %+v, want %+v", got, want)
	}
}

func TestIdleQueuesAreReusedAndLimited(t *testing.T) {
	p := New(7)
	var ids []messages.RequestID
	for id := range messages.RequestID(maxIdleQueues + 1) {
		submit(p, writeOf(messages.SessionID(id+1), id+1))
		ids = append(ids, id+1)
	}
	commitNext(p, ids...)
	if len(p.idle) != maxIdleQueues {
		t.Errorf("%d idle queues after a burst, want %d", len(p.idle), maxIdleQueues)
	}

	for room, kept := range map[int]int{maxIdleRoom: 1, maxIdleRoom + 1: 0} {
		p, q := New(7), &sessionQueue{}
		q.All = make([]queuedRequest, 0, room)
		p.idle = append(p.idle, q)
		submit(p, writeOf(1, 1))
		if p.sessions[1] != q {
			t.Fatal("the idle queue was not reused")
		}
		if commitNext(p, 1); len(p.idle) != kept {
			t.Errorf("%d queues with room for %d requests are kept, want %d", len(p.idle), room, kept)
		}
	}
}
