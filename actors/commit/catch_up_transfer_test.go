package commit

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// A write that has waited through a planned transfer has reached no leader, so a transaction with its xid is another connection's.
func TestTransferMatchesNoTransaction(t *testing.T) {
	for transferred, wantResubmitted := range map[bool]int{false: 0, true: 1} {
		c := New(messages.MakeZxid(1, 5))
		c.Submit([]messages.Request{{Conn: 1, Session: 7, Ticket: 1, Xid: 1, Op: messages.OpCreate}})
		header := messages.TxnHeader{Zxid: messages.MakeZxid(2, 1), Session: 7, Xid: 1, Op: messages.OpCreate}
		m := stage.CatchUp{Items: []messages.Proposal{{Header: header}}, Transferred: transferred}
		c.catchUp(&failover.CatchUp{CatchUp: m}, func(messages.ConnID) bool { return true })
		if got := len(c.resubmitAfterCatchUp()); got != wantResubmitted {
			t.Errorf("with Transferred = %v, %d writes are resubmitted, want %d", transferred, got, wantResubmitted)
		}
	}
}

// A new leader cannot confirm what a failed one has decided about a global session.
func TestFailoverAbandonsPendingReconnects(t *testing.T) {
	for kind, global := range map[stage.HandshakeKind]bool{stage.Resume: true, stage.Refuse: true, stage.ResumeLocal: false} {
		for _, transferred := range []bool{false, true} {
			c := New(messages.MakeZxid(1, 5))
			c.Submit([]messages.Request{stage.HandshakeAnswer{Kind: kind}.Request(1, 7, 1)})
			abandoned := c.catchUp(&failover.CatchUp{CatchUp: stage.CatchUp{Transferred: transferred}}, func(messages.ConnID) bool { return true })
			if got, want := len(abandoned) == 1, global && !transferred; got != want {
				t.Errorf("kind %d with Transferred = %v: abandoned = %v, want %v", kind, transferred, got, want)
			}
		}
	}
}

// A repeated upgrade could reopen a session that the same leader has opened and closed meanwhile.
func TestUpgradeIsNotRepeatedToTheSameLeader(t *testing.T) {
	for same, want := range map[bool]messages.OpCode{false: messages.OpCreateSession, true: messages.OpSync} {
		c := New(messages.MakeZxid(1, 5))
		c.Submit([]messages.Request{{Session: 7, Ticket: 1, Op: messages.OpCreateSession}})
		c.catchUp(&failover.CatchUp{CatchUp: stage.CatchUp{SameLeader: same}}, func(messages.ConnID) bool { return true })
		if got := c.resubmitAfterCatchUp(); len(got) != 1 || got[0].Op != want || got[0].Ticket != 1 {
			t.Errorf("with SameLeader = %v, the leader receives %+v, want %v", same, got, want)
		}
	}
}

// The successor has not checked the session, so a barrier alone must not answer the reconnect.
func TestTransferRepeatsAnUnfinishedReconnect(t *testing.T) {
	for _, kind := range []stage.HandshakeKind{stage.Unchecked, stage.Resume, stage.Refuse} {
		c := New(messages.MakeZxid(1, 5))
		c.Submit([]messages.Request{stage.HandshakeAnswer{Kind: kind, Password: []byte("password")}.Request(1, 7, 1)})
		c.catchUp(&failover.CatchUp{CatchUp: stage.CatchUp{Transferred: true}}, func(messages.ConnID) bool { return true })
		if barriers := c.resubmitAfterCatchUp(); len(barriers) != 0 || len(c.reconnects) != 1 {
			t.Errorf("kind %d: the successor receives %+v, and the questions %+v", kind, barriers, c.reconnects)
		}
	}
}
