package request

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

var reattachOp = messages.OpReattach.String()

func reattach(p *Processor, conn messages.ConnID, session messages.SessionID) {
	p.Connect(&messages.Connect{Conn: conn, Session: session, Password: []byte("secret"), Timeout: 4000})
}

func TestNewSessionAcceptsRequestsOfItsConnection(t *testing.T) {
	p := newProcessor()
	p.Connect(&messages.Connect{Conn: 1, Timeout: 4000})
	p.Requests(write(1, 100))
	wantSent(t, p, "commit: createSession#1, setData#2", "prep: createSession#1, setData#2")
}

func TestStandaloneServerRevalidatesWithItsTracker(t *testing.T) {
	p := newProcessor(7)
	p.Connect(&messages.Connect{Conn: 1, Session: 8, Password: make([]byte, messages.PasswordLength)})
	p.Connect(&messages.Connect{Conn: 2, Session: 7, Password: []byte("wrong")})
	reattach(p, 3, 7)
	wantSent(t, p, "conn: refuse 1", "conn: refuse 2", "tracker: revalidate 7 for 3")
	p.Revalidated(&messages.Revalidated{Conn: 3, Session: 7, Valid: true})
	wantSent(t, p, "commit: "+reattachOp+"#1", "commit: #1 "+messages.ErrOK.Error()+" after 0")
}

func TestLeaderReceivesThePassword(t *testing.T) {
	p := newMember()
	reattach(p, 2, 7)
	if got := actortest.Sent[*messages.Revalidate](p.Flush(), messages.SlotLeader); len(got) != 1 || string(got[0].Password) != "secret" {
		t.Errorf("the leader received %+v", got)
	}
}

// Both answers wait for a sync, but only a valid session makes this server its owner and accepts further requests.
func TestAnswerToAReconnectWaitsForTheLeader(t *testing.T) {
	for valid, kind := range map[bool]stage.HandshakeKind{true: stage.Resume, false: stage.Refuse} {
		p := newMember()
		reattach(p, 2, 7)
		wantSent(t, p, "conn: close 1", "leader: revalidate 7 for 2")
		p.Revalidated(&messages.Revalidated{Conn: 2, Session: 7, Timeout: 4000, Valid: valid})
		commits, preps, out := sent(t, p)
		if len(out) != 2 || len(commits) != 1 || len(preps) != 1 {
			t.Fatalf("valid=%v: sent %v", valid, out)
		}
		if got := stage.HandshakeAnswerOf(&commits[0]); got.Kind != kind || got.Timeout != 4000 {
			t.Errorf("valid=%v: the answer is %+v", valid, got)
		}
		if r := preps[0]; r.Op != messages.OpSync || r.Ticket != commits[0].Ticket || r.Session != 7 || r.Local == valid {
			t.Errorf("valid=%v: the barrier is %+v", valid, r)
		}
		if _, bound := p.bound[7]; bound != valid {
			t.Errorf("valid=%v: bound=%v", valid, bound)
		}
	}
}

func TestRevalidationFollowsTheWritesOfTheEarlierConnection(t *testing.T) {
	p := newMember()
	p.Requests(write(1, 7))
	reattach(p, 2, 7)
	wantSent(t, p, "conn: close 1", "commit: setData#1001", "prep: setData#1001", "leader: revalidate 7 for 2")
}

func TestEventsOfAReplacedConnectionAreIgnored(t *testing.T) {
	p := newMember()
	reattach(p, 2, 7)
	reattach(p, 3, 7)
	p.Flush()
	p.Revalidated(&messages.Revalidated{Conn: 2, Session: 7, Valid: true})
	p.ConnClosed(&messages.ConnClosed{Conn: 2, Session: 7})
	wantSent(t, p)
	p.Resubmit()
	p.Resubmitted()
	wantSent(t, p, "leader: revalidate 7 for 3")
	p.Revalidated(&messages.Revalidated{Conn: 3, Session: 7, Valid: true})
	wantSent(t, p, "commit: "+reattachOp+"#1001", "prep: sync#1001")
}

func TestNewLeaderReceivesOnlyOpenRevalidations(t *testing.T) {
	p := newProcessor(1, 2, 3, 4)
	p.InEnsemble(1000)
	reattach(p, 1, 1)
	reattach(p, 2, 2)
	reattach(p, 3, 3)
	p.Revalidated(&messages.Revalidated{Conn: 1, Session: 1, Valid: true})
	p.ConnClosed(&messages.ConnClosed{Conn: 2, Session: 2})
	p.Flush()
	p.Hold()
	reattach(p, 4, 4)
	p.Resubmit()
	wantSent(t, p)
	p.Resubmitted()
	wantSent(t, p, "leader: revalidate 3 for 3", "leader: revalidate 4 for 4")
}

func TestWrongPasswordStillDetachesTheOldConnection(t *testing.T) {
	p := newMember()
	p.Connect(&messages.Connect{Conn: 2, Session: 7, Password: []byte("wrong")})
	wantSent(t, p, "conn: close 1", "conn: refuse 2")
	p.Requests(write(1, 7))
	wantSent(t, p, "conn: close 1")
}
