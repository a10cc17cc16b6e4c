package request

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// A connection whose session may have moved must not reach a new leader, unless that leader knows the owners of the sessions.
func TestConnectionsThatAChangeOfLeaderCloses(t *testing.T) {
	certain, possible := stage.SessionsMoved{Sessions: []messages.SessionID{7}}, stage.SessionsMoved{All: true}
	for name, c := range map[string]struct {
		moves               []stage.SessionsMoved
		transferred, closed bool
	}{
		"no move":                       {},
		"a move":                        {moves: []stage.SessionsMoved{certain}, closed: true},
		"a possible move":               {moves: []stage.SessionsMoved{possible}, closed: true},
		"a move in a transfer":          {moves: []stage.SessionsMoved{certain}, transferred: true, closed: true},
		"a possible move in a transfer": {moves: []stage.SessionsMoved{possible}, transferred: true},
		"a move stays certain":          {moves: []stage.SessionsMoved{certain, possible}, transferred: true, closed: true},
	} {
		p := newMember()
		for _, m := range c.moves {
			p.sessionsMoved(m)
		}
		p.catchUp(stage.CatchUp{Transferred: c.transferred})
		p.Flush()
		p.Requests(write(1, 7))
		if _, preps, _ := sent(t, p); (len(preps) == 0) != c.closed {
			t.Errorf("%s: the new leader receives %v", name, preps)
		}
	}
}

func TestLocalSessionCannotHaveMoved(t *testing.T) {
	p, _, _ := newMemberWithLocal(t, false)
	p.sessionsMoved(stage.SessionsMoved{All: true})
	if detached := p.catchUp(stage.CatchUp{}); len(detached) > 0 {
		t.Errorf("%+v is closed", detached)
	}
}

// A stage must keep waiting for the writes of an ended connection while they may still be resubmitted.
func TestStagesLearnOfNoEndedConnectionDuringAChangeOfLeader(t *testing.T) {
	for _, held := range []bool{false, true} {
		p := newMember()
		p.notify = true
		if held {
			p.Hold()
		}
		p.ConnClosed(&messages.ConnClosed{Conn: 1, Session: 7})
		if notices := actortest.Sent[*messages.ConnClosed](p.Flush(), messages.SlotPrep); (len(notices) == 0) != held {
			t.Errorf("held = %v: the stages receive %v", held, notices)
		}
	}
}

func TestRefusedReconnectDisplacesNoWriteInAStage(t *testing.T) {
	for _, valid := range []bool{false, true} {
		p := newProcessor(7)
		p.notify = true
		p.Connect(&messages.Connect{Conn: 1, Session: 7, Password: []byte("secret")})
		p.Revalidated(&messages.Revalidated{Conn: 1, Session: 7, Valid: valid})
		if notices := actortest.Sent[*messages.SessionOwnership](p.Flush(), messages.SlotPrep); (len(notices) == 1) != valid {
			t.Errorf("valid = %v: the stages receive %v", valid, notices)
		}
	}
}

// The reports to the previous leader may have been lost, and a resubmitted sync promises that its session has been extended.
func TestNewLeaderLearnsOfAttachedSessions(t *testing.T) {
	for role, want := range map[stage.Role][]string{stage.RoleFollower: {"leader: *messages.Touches"}, stage.RoleLeader: nil} {
		s := newTestStage(t, stage.RoleFollower, &stage.Options{})
		s.connect(plainClient(), 0)
		want = append(want, "commit: stage.Resubmit")
		if got := s.send(stage.Relink{Links: s.env.Links, Role: role}); !slices.Equal(got, want) {
			t.Errorf("as %v: sent %q, want %q", role, got, want)
		}
	}
}

// The commit processor's reply to one change of leader can arrive after the next one has begun.
func TestLateResubmittedKeepsWritesHeld(t *testing.T) {
	p := New(nil, 1, nil)
	p.InEnsemble(0)
	p.Resubmit()
	p.Hold()
	p.Resubmitted()
	p.Submit([]messages.Request{{Conn: 1, Session: 7, Op: messages.OpCreate}})
	if sent := actortest.Sent[*messages.Requests](p.Flush(), messages.SlotPrep); len(sent) != 0 {
		t.Errorf("a write went to a leader that has ended: %+v", sent[0])
	}
}
