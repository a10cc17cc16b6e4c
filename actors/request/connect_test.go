package request

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/messages"
)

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
	wantSent(t, p, "conn: ready 3")
}

func TestLeaderReceivesThePassword(t *testing.T) {
	p := newMember()
	reattach(p, 2, 7)
	if got := actortest.Sent[*messages.Revalidate](p.Flush(), messages.SlotLeader); len(got) != 1 || string(got[0].Password) != "secret" {
		t.Errorf("the leader received %+v", got)
	}
}

func TestResultOfARevalidation(t *testing.T) {
	for name, c := range map[string]struct {
		inTree, valid bool
		after         messages.Zxid
		want          []string
	}{
		"valid":                    {true, true, 0, []string{"conn: ready 2"}},
		"expired":                  {true, false, 0, []string{"conn: refuse 2"}},
		"expired at a later state": {true, false, 9, []string{"conn: refuse 2"}},
		"closed in the meantime":   {false, true, 0, []string{"conn: refuse 2"}},
		"valid at a later state": {false, true, 9, []string{
			"commit: " + messages.OpReattach.String() + "#1001", "commit: #1001 " + messages.ErrOK.Error() + " after 9",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			p := newMember()
			reattach(p, 2, 7)
			wantSent(t, p, "conn: close 1", "leader: revalidate 7 for 2")
			if !c.inTree {
				p.lookup = newProcessor().lookup
			}
			p.Revalidated(&messages.Revalidated{Conn: 2, Session: 7, Valid: c.valid, After: c.after})
			wantSent(t, p, c.want...)
		})
	}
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
	wantSent(t, p, "conn: ready 3")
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
