package commit

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

const (
	testSession = 7
	testConn    = 3
)

// waitingFor returns a processor at zxid 10 in which one request waits for each xid. The request ids count from 1.
func waitingFor(op messages.OpCode, xids ...int32) *Processor {
	c := New(10)
	for i, xid := range xids {
		c.Submit([]messages.Request{{Conn: testConn, Session: testSession, Ticket: messages.RequestID(i + 1), Xid: xid, Op: op}})
	}
	return c
}

// history returns transactions from zxid 11 on. A negative xid stands for the write of another session.
func history(xids ...int32) (items []messages.Proposal) {
	for i, xid := range xids {
		h := messages.TxnHeader{Zxid: messages.Zxid(11 + i), Session: testSession, Xid: xid, Op: messages.OpSetData}
		if xid < 0 {
			h.Session++
		}
		items = append(items, messages.Proposal{Header: h, Ticket: 1}) // the id is from another server
	}
	return items
}

// fates runs a catch-up and the resubmission, and describes what happens to each request.
func fates(c *Processor, m failover.CatchUp, alive bool) string {
	var parts []string
	if conns := c.catchUp(&m, func(messages.ConnID) bool { return alive }); len(conns) > 0 {
		parts = append(parts, "abandoned")
	}
	resubmitted := c.resubmitAfterCatchUp()
	for _, sent := range c.Flush() {
		for _, d := range sent.Msg.(*messages.Deliveries).Items {
			switch {
			case d.Request.Ticket == 0:
			case d.Proposal != nil:
				parts = append(parts, fmt.Sprintf("%d=txn%d", d.Request.Ticket, d.Proposal.Header.Zxid.Counter()))
			default:
				names := map[messages.ErrCode]string{
					failover.ErrOutcomeLost: "lost", messages.ErrSessionMoved: "closed", messages.ErrNoNode: "rejected",
				}
				parts = append(parts, fmt.Sprintf("%d=%s", d.Request.Ticket, names[d.Refusal.Err]))
			}
		}
	}
	for _, r := range resubmitted {
		parts = append(parts, fmt.Sprintf("%d=again", r.Ticket))
	}
	return strings.Join(parts, " ")
}

func TestCatchUpSettlesEachWrite(t *testing.T) {
	for name, c := range map[string]struct {
		waiting, committed   []int32
		rejectedAfter        messages.Zxid // the state from which the old leader rejected the first request
		sameLeader, detached bool
		ended                bool
		want                 string
	}{
		"committed or not":            {waiting: []int32{1, 2, 3}, committed: []int32{-1, 1, 2}, want: "1=txn12 2=txn13 3=again"},
		"rejected before a later one": {waiting: []int32{1, 2}, committed: []int32{2}, want: "1=lost 2=txn11"},
		"rejection that holds":        {waiting: []int32{1, 2}, committed: []int32{-1}, rejectedAfter: 11, want: "1=rejected 2=again"},
		"rejection from a lost state": {waiting: []int32{1, 2}, committed: []int32{-1}, rejectedAfter: 12, want: "1=again 2=again"},
		"repeated xid":                {waiting: []int32{1, 1}, committed: []int32{1}, want: "abandoned 1=closed 2=closed"},
		"write of another connection": {waiting: []int32{1}, committed: []int32{9}, want: "abandoned 1=closed"},
		"moved session":               {waiting: []int32{1, 2}, committed: []int32{1}, detached: true, want: "1=closed 2=closed"},
		"ended connection":            {waiting: []int32{1}, ended: true, want: "abandoned 1=closed"},
		"same leader":                 {waiting: []int32{1, 2}, committed: []int32{1}, sameLeader: true, want: "abandoned 1=txn11 2=closed"},
	} {
		p := waitingFor(messages.OpSetData, c.waiting...)
		if c.rejectedAfter != 0 {
			p.Completed([]messages.Completion{{Ticket: 1, After: c.rejectedAfter, Err: messages.ErrNoNode}})
		}
		m := failover.CatchUp{CatchUp: stage.CatchUp{Items: history(c.committed...), SameLeader: c.sameLeader}}
		if c.detached {
			m.Detached = []messages.ConnID{testConn}
		}
		if got := fates(p, m, !c.ended); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestRequestIsNotResubmittedIndefinitely(t *testing.T) {
	p := waitingFor(messages.OpSetData, 1)
	for i, want := range []string{"1=again", "1=again", "abandoned 1=closed"} {
		if got := fates(p, failover.CatchUp{}, true); got != want {
			t.Errorf("failover %d: %q, want %q", i+1, got, want)
		}
	}
}

func TestSyncIsResubmittedToTheSameLeader(t *testing.T) {
	if got := fates(waitingFor(messages.OpSync, 1), failover.CatchUp{CatchUp: stage.CatchUp{SameLeader: true}}, true); got != "1=again" {
		t.Error(got)
	}
}

// A rejection that waits behind a sync either precedes the next transaction of the new history, or is decided again.
func TestRejectionBehindASyncKeepsItsPlaceInAFailover(t *testing.T) {
	for want, committed := range map[string][]int32{
		"answer request 1 of session 0x7\nreject request 2 of session 0x7: no node\napply 0xb\napply 0xc\n": {-1},
		"apply 0xb\n": nil,
	} {
		p := waitingFor(messages.OpSync, 1)
		p.Submit([]messages.Request{{Conn: testConn, Session: testSession, Ticket: 2, Xid: 2, Op: messages.OpSetData}})
		p.Completed([]messages.Completion{{Ticket: 2, After: 10, Err: messages.ErrNoNode}})
		p.catchUp(&failover.CatchUp{CatchUp: stage.CatchUp{Items: history(committed...)}}, func(messages.ConnID) bool { return true })
		p.resubmitAfterCatchUp()
		p.Committed([]messages.Proposal{{Header: messages.TxnHeader{Zxid: p.last + 1}}})
		if got := describe(p.Flush()); got != want {
			t.Errorf("after %d missed transactions:\n%swant:\n%s", len(committed), got, want)
		}
	}
}
