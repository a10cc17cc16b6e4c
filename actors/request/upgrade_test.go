package request

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestOnlyRequestsThatCanCreateAnEphemeralUpgradeASession(t *testing.T) {
	multi := func(ops ...jute.MultiOp) []byte { return jute.AppendMulti(nil, ops) }
	ephemeral, regular := createOp(messages.OpCreate, stage.FlagEphemeral), createOp(messages.OpCreate, 0)
	keeperOp := createOp(messages.OpCreateIfNotExists, stage.FlagEphemeral)
	complete := multi(ephemeral)
	for name, c := range map[string]struct {
		op       messages.OpCode
		body     []byte
		upgrades bool
	}{
		"an ephemeral later in a multi":  {messages.OpMulti, multi(regular, ephemeral), true},
		"a multi without ephemerals":     {messages.OpMulti, multi(regular), false},
		"a truncated multi":              {messages.OpMulti, complete[:len(complete)-1], false},
		"a multi with an invalid create": {messages.OpMulti, multi(ephemeral, createOp(messages.OpCreate, stage.FlagTTL)), false},
		"a multi with a Keeper create":   {messages.OpMulti, multi(ephemeral, keeperOp), false},
		"a Keeper create":                {keeperOp.Op, actortest.RecordOf(keeperOp), false},
	} {
		p, id, locals := newMemberWithLocal(t, true)
		if p.Requests(ofConn1(id, c.op, c.body)); locals.isUpgraded(id) != c.upgrades {
			t.Errorf("%s: upgraded %v, want %v", name, !c.upgrades, c.upgrades)
		}
	}
}

// newMemberWithUpgrade returns a member's request processor whose only session has just been upgraded.
func newMemberWithUpgrade(t *testing.T) (*Processor, messages.SessionID, *localSessions) {
	t.Helper()
	p, id, locals := newMemberWithLocal(t, true)
	p.Requests(ofConn1(id, messages.OpCreate, actortest.CreateRequest("/a", actortest.OpenACL(), stage.FlagEphemeral)))
	wantSent(t, p, "local: *messages.SessionClosed", "commit: createSession#1002, create#1003", "prep: createSession#1002, create#1003")
	return p, id, locals
}

func TestLocalTrackerDoesNotExpireAnUpgradedSession(t *testing.T) {
	p, id, _ := newMemberWithUpgrade(t)
	p.Expired(&messages.SessionsExpired{Sessions: []messages.SessionID{id}})
	wantSent(t, p)
}

func TestLocalTrackerIsNotNotifiedOfGlobalSessions(t *testing.T) {
	p, _, _ := newMemberWithLocal(t, true)
	p.SessionClosed(&messages.SessionClosed{Session: 7})
	wantSent(t, p)
}

func TestUpgradeIsRejectedOnlyOnce(t *testing.T) {
	p, id, _ := newMemberWithUpgrade(t)
	p.UpgradeRejected(&messages.UpgradeRefused{Session: id})
	p.UpgradeRejected(&messages.UpgradeRefused{Session: id})
	wantSent(t, p, "local: *messages.SessionOpened")
}

func TestUpgradedSessionInTheTreeIsReattachedThroughTheLeader(t *testing.T) {
	p, id, _ := newMemberWithUpgrade(t)
	p.lookup = newProcessor(id).lookup
	reattach(p, 2, id)
	wantSent(t, p, "conn: close 1", "leader: revalidate 100 for 2")
}

func TestReattachedLocalSessionAcceptsRequests(t *testing.T) {
	p, id, locals := newMemberWithLocal(t, false)
	p.Connect(&messages.Connect{Conn: 2, Session: id, Password: locals.find(id).password, Timeout: 4000})
	p.Flush()
	p.Requests(write(2, id))
	wantSent(t, p, "commit: setData#1003", "prep: setData#1003")
}

func TestReadOnlyServerRejectsEachRequestUnderItsOwnID(t *testing.T) {
	p := newMember()
	p.ReadOnly(newLocalSessions())
	p.Requests(linearizableBatch(set, messages.OpPing, get))
	reason := messages.ErrNotReadOnly.Error()
	wantSent(t, p, "commit: setData#1001, ping, getData#1002", "commit: #1001 "+reason+" after 0, #1002 "+reason+" after 0")
}

func TestClearForgetsLocalAndUpgradedSessions(t *testing.T) {
	p, id, locals := newMemberWithUpgrade(t)
	p.Connect(&messages.Connect{Conn: 2, Timeout: 4000})
	if locals.count() != 1 {
		t.Fatalf("%d local sessions, want 1", locals.count())
	}
	if locals.Clear(); locals.count() != 0 || locals.isUpgraded(id) {
		t.Errorf("sessions remain: %+v", locals)
	}
}

func TestServerWithoutLocalSessionsReportsNone(t *testing.T) {
	p := newMember()
	p.Locals()
	wantSent(t, p)
	if n := p.locals.count(); n != 0 {
		t.Errorf("%d local sessions", n)
	}
}

// A read-only server has no leader to wait for, and none of its writes can be pending.
func TestReadOnlyServerReattachesALocalSessionImmediately(t *testing.T) {
	p, id, locals := newMemberWithLocal(t, false)
	p.ReadOnly(locals)
	p.Connect(&messages.Connect{Conn: 2, Session: id, Password: locals.find(id).password, Timeout: 4000})
	wantSent(t, p, "conn: close 1", "local: *messages.SessionOpened", "conn: ready 2")
}
