package request

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// newMemberWithLocal returns a member's request processor with one local session.
func newMemberWithLocal(t *testing.T, upgrade bool) (*Processor, messages.SessionID, *localSessions) {
	t.Helper()
	p, locals := newProcessor(7), newLocalSessions()
	p.InEnsemble(1000)
	p.OpenLocally(locals, upgrade)
	p.Connect(&messages.Connect{Conn: 1, Timeout: 4000})
	commits, preps, out := sent(t, p)
	opened := actortest.Sent[*messages.SessionOpened](out, messages.SlotLocal)
	if len(commits) != 1 || len(opened) != 1 || opened[0].Session != commits[0].Session || opened[0].Timeout != 4000 {
		t.Fatalf("the commit processor got %v, the tracker %v", commits, opened)
	}
	if len(preps) != 1 || !preps[0].Fresh || preps[0].Op.IsWrite() || preps[0].Ticket != commits[0].Ticket {
		t.Fatalf("the leader got %v, want one linearizable read", preps)
	}
	if ready := actortest.Sent[*messages.SessionReady](out, messages.SlotConn); len(ready) > 0 {
		t.Fatal("the session was granted before a quorum confirmed the leader")
	}
	return p, opened[0].Session, locals
}

func ofConn1(session messages.SessionID, op messages.OpCode, body []byte) []messages.Request {
	return []messages.Request{{Conn: 1, Session: session, Op: op, Body: body}}
}

// sent returns what has gone to the commit processor and to prep.
func sent(t *testing.T, p *Processor) (commits, preps []messages.Request, out messages.Outbox) {
	t.Helper()
	out = p.Flush()
	for _, m := range actortest.Sent[*messages.Requests](out, messages.SlotCommit) {
		commits = append(commits, m.Items...)
	}
	for _, m := range actortest.Sent[*messages.Requests](out, messages.SlotPrep) {
		preps = append(preps, m.Items...)
	}
	return commits, preps, out
}

func TestLocalSessionWritesAndEndsWithoutTheEnsembleKnowingIt(t *testing.T) {
	p, id, locals := newMemberWithLocal(t, false)
	p.Requests(ofConn1(id, messages.OpSetData, nil))
	if _, preps, _ := sent(t, p); len(preps) != 1 || !preps[0].Local {
		t.Fatalf("its write went to prep as %v", preps)
	}
	p.Requests(ofConn1(id, messages.OpCreate, actortest.CreateRequest("/a", actortest.OpenACL(), stage.FlagEphemeral)))
	if _, preps, _ := sent(t, p); len(preps) != 1 || !preps[0].Local {
		t.Errorf("without upgrading its ephemeral went to prep as %v", preps)
	}
	p.Requests(ofConn1(id, messages.OpCloseSession, nil))
	commits, preps, _ := sent(t, p)
	if len(commits) != 1 || commits[0].Ticket != 0 || len(preps) != 0 {
		t.Errorf("its closeSession went to commit as %v and to prep as %v", commits, preps)
	}
	p.SessionClosed(&messages.SessionClosed{Session: id})
	out := p.Flush()
	if len(actortest.Sent[*messages.SessionClosed](out, messages.SlotLocal)) != 1 || locals.count() != 0 || len(p.bound) != 0 {
		t.Errorf("after it %d sessions are left, %d bound", locals.count(), len(p.bound))
	}
}

func TestLocalSessionIsTakenUpWithItsPasswordOnly(t *testing.T) {
	p, id, _ := newMemberWithLocal(t, false)
	p.Connect(&messages.Connect{Conn: 2, Session: id, Password: []byte("wrong"), Timeout: 4000})
	out := p.Flush()
	if len(actortest.Sent[*messages.SessionRefused](out, messages.SlotConn)) != 1 ||
		len(actortest.Sent[*messages.CloseConn](out, messages.SlotConn)) != 1 {
		t.Errorf("a wrong password: %v", out)
	}
	p.Connect(&messages.Connect{Conn: 3, Session: id, Password: make([]byte, messages.PasswordLength), Timeout: 9000})
	out = p.Flush()
	opened := actortest.Sent[*messages.SessionOpened](out, messages.SlotLocal)
	if len(opened) != 1 || opened[0].Timeout != 9000 {
		t.Errorf("the right one: %v", out)
	}
	answer := actortest.Sent[*messages.Requests](out, messages.SlotCommit)[0].Items[0]
	barrier := actortest.Sent[*messages.Requests](out, messages.SlotPrep)[0].Items[0]
	if stage.HandshakeAnswerOf(&answer).Kind != stage.ResumeLocal || barrier.Op != messages.OpSync || !barrier.Local {
		t.Errorf("the answer is %+v, and waits for %+v", answer, barrier)
	}
}

// The first ephemeral makes the session one of the ensemble, which hears of the session before the node.
func TestLocalSessionIsUpgradedForItsFirstEphemeral(t *testing.T) {
	multi := jute.AppendMulti(nil, []jute.MultiOp{
		{Op: messages.OpCheck, Record: jute.PathVersion{Path: "/", Version: -1}},
		{Op: messages.OpCreate, Record: jute.CreateRequest{Path: "/a", ACL: actortest.OpenACL(), Flags: stage.FlagEphemeralSequential}},
	})
	for _, r := range []messages.Request{
		{Op: messages.OpCreate, Body: actortest.CreateRequest("/a", actortest.OpenACL(), stage.FlagEphemeral)},
		{Op: messages.OpCreate2, Body: actortest.CreateRequest("/a", actortest.OpenACL(), stage.FlagEphemeralSequential)},
		{Op: messages.OpMulti, Body: multi},
	} {
		p, id, locals := newMemberWithLocal(t, true)
		plain := ofConn1(id, messages.OpCreate, actortest.CreateRequest("/p", actortest.OpenACL(), 0))[0]
		r.Conn, r.Session = 1, id
		p.Requests([]messages.Request{plain, r, plain})
		commits, preps, out := sent(t, p)
		if len(preps) != 4 || len(commits) != 4 || preps[1].Op != messages.OpCreateSession || preps[1].Conn != 0 || preps[1].Session != id {
			t.Fatalf("%v: prep got %v", r.Op, preps)
		}
		for i, local := range []bool{true, false, false, false} {
			if preps[i].Local != local || commits[i].Ticket != preps[i].Ticket || preps[i].Ticket == 0 {
				t.Errorf("%v: request %d: local %v, request ids %d and %d", r.Op, i, preps[i].Local, commits[i].Ticket, preps[i].Ticket)
			}
		}
		if len(actortest.Sent[*messages.SessionClosed](out, messages.SlotLocal)) != 1 {
			t.Errorf("%v: the tracker of local sessions keeps it", r.Op)
		}
		// Its client comes again before the tree has the session: it can neither be rejected nor served.
		p.Connect(&messages.Connect{Conn: 2, Session: id, Password: make([]byte, messages.PasswordLength)})
		if out = p.Flush(); len(actortest.Sent[*messages.CloseConn](out, messages.SlotConn)) != 2 {
			t.Errorf("%v: reattached on the way: %v", r.Op, out)
		}
		p.SessionClosed(&messages.SessionClosed{Session: id})
		if locals.isUpgraded(id) {
			t.Errorf("%v: it is remembered after its end", r.Op)
		}
	}
}

func TestRejectedUpgradeLeavesTheSessionLocal(t *testing.T) {
	p, id, _ := newMemberWithLocal(t, true)
	p.Requests(ofConn1(id, messages.OpCreate, actortest.CreateRequest("/a", actortest.OpenACL(), stage.FlagEphemeral)))
	p.Flush()
	p.UpgradeRejected(&messages.UpgradeRefused{Session: id})
	p.UpgradeRejected(&messages.UpgradeRefused{Session: 7}) // never heard of
	p.Requests(ofConn1(id, messages.OpSetData, nil))
	_, preps, out := sent(t, p)
	if len(preps) != 1 || !preps[0].Local || len(actortest.Sent[*messages.SessionOpened](out, messages.SlotLocal)) != 1 {
		t.Errorf("prep got %v, the tracker %v", preps, out)
	}
}

// A new pipeline knows the local sessions of the one before, but not those that were being upgraded: nobody will tell it
// what has become of them.
func TestLocalSessionsOutliveThePipeline(t *testing.T) {
	p, kept, locals := newMemberWithLocal(t, true)
	p.Connect(&messages.Connect{Conn: 2, Timeout: 4000})
	upgraded := actortest.Sent[*messages.SessionOpened](p.Flush(), messages.SlotLocal)[0].Session
	p.Requests([]messages.Request{{
		Conn: 2, Session: upgraded, Op: messages.OpCreate, Body: actortest.CreateRequest("/a", actortest.OpenACL(), stage.FlagEphemeral),
	}})
	next := newProcessor()
	next.InEnsemble(2000)
	locals.Begin()
	next.OpenLocally(locals, true)
	next.Locals()
	opened := actortest.Sent[*messages.SessionOpened](next.Flush(), messages.SlotLocal)
	if len(opened) != 1 || opened[0].Session != kept {
		t.Errorf("the tracker is told %v, want %v alone", opened, kept)
	}
	next.Connect(&messages.Connect{Conn: 3, Session: upgraded, Password: make([]byte, messages.PasswordLength)})
	if asked := actortest.Sent[*messages.Revalidate](next.Flush(), messages.SlotLeader); len(asked) != 1 {
		t.Error("the leader is not asked about the one that was upgraded")
	}
}

func TestExpiredLocalSessionLosesItsConnection(t *testing.T) {
	p, id, locals := newMemberWithLocal(t, false)
	p.Expired(&messages.SessionsExpired{Sessions: []messages.SessionID{7, id}})
	out := p.Flush()
	if len(actortest.Sent[*messages.CloseConn](out, messages.SlotConn)) != 1 || locals.count() != 0 {
		t.Errorf("%v; %d sessions are left", out, locals.count())
	}
}

func TestReadOnlyServerRejectsWhatNeedsALeader(t *testing.T) {
	p := newProcessor(7)
	p.InEnsemble(1000)
	p.ReadOnly(newLocalSessions())
	p.Connect(&messages.Connect{Conn: 1, Timeout: 4000})
	id := actortest.Sent[*messages.SessionReady](p.Flush(), messages.SlotConn)[0].Session
	for op, rejected := range map[messages.OpCode]bool{
		messages.OpCreate: true, messages.OpCreate2: true, messages.OpCreateContainer: true, messages.OpCreateTTL: true,
		messages.OpDelete: true, messages.OpDeleteContainer: true, messages.OpSetData: true, messages.OpSetACL: true,
		messages.OpMulti: true, messages.OpCheck: true, messages.OpReconfig: true, messages.OpSync: true,
		messages.OpGetData: false, messages.OpMultiRead: false, messages.OpPing: false, messages.OpSetWatches: false,
		messages.OpCloseSession: false, messages.OpWhoAmI: false,
	} {
		p.Requests(ofConn1(id, op, nil))
		commits, preps, out := sent(t, p)
		completed := actortest.Sent[*messages.Completions](out, messages.SlotCommit)
		if len(commits) != 1 || len(preps) != 0 || (len(completed) > 0) != rejected || (commits[0].Ticket != 0) != rejected {
			t.Errorf("%v: commit %v, prep %v, completed %v", op, commits, preps, completed)
		}
		if rejected && (completed[0].Items[0].Err != messages.ErrNotReadOnly || completed[0].Items[0].Ticket != commits[0].Ticket) {
			t.Errorf("%v is rejected with %+v", op, completed[0].Items[0])
		}
	}
}

// A session of the ensemble may live, so its client must not hear that it has expired.
func TestReadOnlyServerNeitherServesNorRejectsTheEnsemblesSessions(t *testing.T) {
	p := newProcessor(7)
	p.InEnsemble(1000)
	p.ReadOnly(newLocalSessions())
	p.Connect(&messages.Connect{Conn: 1, Session: 7, Password: []byte("secret"), Timeout: 4000})
	out := p.Flush()
	if len(out) != 1 || len(actortest.Sent[*messages.CloseConn](out, messages.SlotConn)) != 1 {
		t.Errorf("a known session: %v", out)
	}
	p.Connect(&messages.Connect{Conn: 2, Session: 8, Password: []byte("secret"), Timeout: 4000})
	out = p.Flush()
	if len(out) != 1 || len(actortest.Sent[*messages.SessionRefused](out, messages.SlotConn)) != 1 {
		t.Errorf("an unknown one: %v", out)
	}
}

// The tracker's decision takes time to arrive. A client that has been given its session back meanwhile must get the whole timeout.
func TestLocalSessionThatWasJustReattachedDoesNotExpire(t *testing.T) {
	const reattached, timeoutUs = 9_000_000, 4_000_000
	p, id, locals := newMemberWithLocal(t, false)
	p.Connect(&messages.Connect{Conn: 2, Session: id, Password: locals.find(id).password, Timeout: timeoutUs / 1000, Received: reattached})
	expired := &messages.SessionsExpired{Sessions: []messages.SessionID{id}}
	p.Expired(p.stillExpired(expired, reattached+timeoutUs-1))
	if locals.find(id) == nil {
		t.Fatal("the session has expired before its new timeout")
	}
	p.Expired(p.stillExpired(expired, reattached+timeoutUs))
	if locals.find(id) != nil {
		t.Error("the session has outlasted its new timeout")
	}
}
