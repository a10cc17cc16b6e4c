package commit

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

func requestOf(id messages.RequestID, op messages.OpCode, xid int32) messages.Request {
	return messages.Request{Conn: testConn, Session: testSession, Ticket: id, Op: op, Xid: xid}
}

// The new leader's history has one transaction of the session, with the xid 1. A request that succeeds without one has an empty fate.
func TestTransactionIsMatchedWithItsRequest(t *testing.T) {
	const set, open, end = messages.OpSetData, messages.OpCreateSession, messages.OpCloseSession
	type requests = []messages.Request
	sync := requestOf(1, messages.OpSync, 5)
	reconnect := stage.HandshakeAnswer{Kind: stage.ResumeLocal}.Request(testConn+1, testSession, 3)
	for name, c := range map[string]struct {
		waiting  requests
		rejected messages.RequestID
		txn      messages.OpCode
		want     string
	}{
		"the requested end of the session": {requests{requestOf(1, end, 1)}, 0, end, "1=txn11"},
		"an expiry answers no write":       {requests{requestOf(1, set, 1)}, 0, end, "1=again"},
		"a write opens no session":         {requests{requestOf(1, open, 1)}, 0, set, "abandoned 1=closed"},
		"a check is no candidate":          {requests{requestOf(1, set, 1), requestOf(0, messages.OpCheck, 1)}, 0, set, "1=txn11"},
		"an earlier linearizable read":     {requests{requestOf(1, messages.OpGetData, 5), requestOf(2, set, 1)}, 0, set, "1= 2=txn11"},
		"a rejected write is no candidate": {requests{sync, requestOf(2, set, 1), requestOf(3, set, 1)}, 2, set, "1= 2=rejected 3=txn11"},
		"a reconnect behind two candidates": {
			requests{requestOf(1, set, 1), requestOf(2, set, 1), reconnect}, 0, set, "abandoned 1=closed 2=closed 3=closed",
		},
	} {
		p := New(10)
		p.Submit(c.waiting)
		p.Completed([]messages.Completion{{Ticket: c.rejected, After: 10, Err: messages.ErrNoNode}})
		items := history(1)
		items[0].Header.Op = c.txn
		if got := fates(p, failover.CatchUp{CatchUp: stage.CatchUp{Items: items}}, true); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// The client of an ended connection may have continued its session elsewhere, and only a planned successor would know that.
func TestRequestsOfAnEndedConnection(t *testing.T) {
	for _, c := range []struct {
		op          messages.OpCode
		transferred bool
		want        string
	}{
		{messages.OpCloseSession, true, "1=again"},
		{messages.OpCloseSession, false, "abandoned 1=closed"},
		{messages.OpSetData, true, "abandoned 1=closed"},
	} {
		if got := fates(waitingFor(c.op, 1), failover.CatchUp{CatchUp: stage.CatchUp{Transferred: c.transferred}}, false); got != c.want {
			t.Errorf("%v with Transferred = %v: %q, want %q", c.op, c.transferred, got, c.want)
		}
	}
}

func TestAbandonedConnectionIsReportedOnce(t *testing.T) {
	conns := waitingFor(messages.OpSetData, 1, 2).catchUp(&failover.CatchUp{}, func(messages.ConnID) bool { return false })
	if len(conns) != 1 || conns[0].Conn != testConn {
		t.Errorf("the abandoned connections are %+v", conns)
	}
}

// A commit proves the leadership only for the syncs before a rejection. A later sync may have been sent after that proposal.
func TestCommitCompletesNoSyncBehindARejection(t *testing.T) {
	p := New(10)
	p.Submit([]messages.Request{requestOf(1, messages.OpSync, 1), requestOf(2, messages.OpSetData, 2), requestOf(3, messages.OpSync, 3)})
	p.Completed([]messages.Completion{{Ticket: 2, After: 10, Err: messages.ErrNoNode}})
	p.Committed([]messages.Proposal{{Header: messages.TxnHeader{Zxid: 11}}})
	if got := fates(p, failover.CatchUp{}, true); got != "1= 2=rejected 3=again" {
		t.Error(got)
	}
}
