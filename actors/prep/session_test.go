package prep

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// longSession creates a session with 40 ephemerals, whose close takes several transactions, and applies the first of them.
func longSession(t *testing.T) *kit {
	t.Helper()
	d := newKit(t, stage.PrepOptions{MaxTxn: 1000})
	d.openSession(kitSession + 1)
	for i := range 40 {
		if i == 30 {
			d.apply() // the rest are only proposed when the session closes
		}
		if code := d.create(fmt.Sprintf("/e%02d%s", i, strings.Repeat("n", 100)), stage.FlagEphemeral); code != messages.ErrOK {
			t.Fatal(code)
		}
	}
	first, _ := d.validate(messages.Request{Conn: 1, Op: messages.OpCloseSession, Ticket: 77, Origin: 3, Xid: 5})
	if first.Ticket != 0 || first.Origin != 0 || first.Header.Session != kitSession {
		t.Fatalf("the client is answered before all of its ephemerals are gone: %+v", first)
	}
	d.applyWaiting()
	if _, open := d.tree.Session(kitSession); open || d.tree.EphemeralCount() == 0 {
		t.Fatalf("open: %v, %d ephemerals are left", open, d.tree.EphemeralCount())
	}
	return d
}

func TestSessionEndsInParts(t *testing.T) {
	d := longSession(t)
	if code := d.create("/late", stage.FlagEphemeral); code != messages.ErrSessionExpired {
		t.Errorf("an ephemeral of a session that is ending: %v", code)
	}
	// Another client deletes one of the remaining ephemerals and reuses its name.
	left := d.tree.Ephemerals(kitSession)[0]
	q := jute.PathVersion{Path: left, Version: -1}
	other := messages.Request{Conn: 2, Session: kitSession + 1, Op: messages.OpDelete, Body: q.Append(nil)}
	if _, rejection := d.validate(other); rejection != nil {
		t.Fatal(rejection.Err)
	}
	other.Op, other.Body = messages.OpCreate, actortest.CreateRequest(left, actortest.OpenACL(), stage.FlagEphemeral)
	if _, rejection := d.validate(other); rejection != nil {
		t.Fatal(rejection.Err)
	}
	d.all = nil
	d.prep.EndSessions(d.tree, d.now) // before those writes are applied
	d.flush()
	d.apply()
	if got := d.tree.Ephemerals(kitSession + 1); len(got) != 1 || got[0] != left || d.tree.EphemeralCount() != 1 {
		t.Errorf("the other client has %q, and there are %d ephemerals", got, d.tree.EphemeralCount())
	}
	for i, p := range d.all {
		last := i == len(d.all)-1
		if len(p.Encoded) > 1000 || (p.Ticket == 77 && p.Origin == 3 && p.Header.Xid == 5) != last {
			t.Errorf("transaction %d of %d has %d bytes and answers request %d", i, len(d.all), len(p.Encoded), p.Ticket)
		}
	}
	if left := d.prep.pending; len(left.owned)+len(left.owning)+left.nodes.count+len(left.sessions) != 0 || d.prep.inFlight.bytes != 0 {
		t.Errorf("everything is applied, and %d bytes and %+v are left", d.prep.inFlight.bytes, left)
	}
}

// The next leader, or a restarted standalone server, finishes an incomplete session close.
func TestSessionEndGoesOnWithTheNextLeader(t *testing.T) {
	d := longSession(t)
	d.prep = New(stage.PrepOptions{MaxTxn: 1000}, actortest.Auth(t), d.tree.LastZxid(), nil)
	d.prep.Lead(9)
	if n := d.prep.FindEndings(d.tree); n != 1 {
		t.Fatalf("%d sessions are ending", n)
	}
	d.apply()
	if n := d.tree.EphemeralCount(); n != 0 {
		t.Errorf("%d ephemerals are left", n)
	}
	if _, rejection := d.validate(messages.Request{Session: kitSession + 1, Op: messages.OpCloseSession}); rejection != nil {
		t.Errorf("the other session: %v", rejection.Err)
	}
}

func TestPrepHonorsALowerLimitForUnappliedWrites(t *testing.T) {
	d := newKit(t, stage.PrepOptions{MaxUnapplied: 1 << 20})
	d.prep.inFlight.add(1 << 20)
	if !d.prep.Crowded() {
		t.Error("prep accepts further writes")
	}
}

// The size of proposed but unapplied transactions is limited. Further requests wait.
func TestPrepTakesNoMoreThanCanBeApplied(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	q := jute.SetDataRequest{Path: "/", Version: -1}
	long := messages.Request{Conn: 1, Session: kitSession, Op: messages.OpSetData, Body: q.Append(nil)}
	items := []messages.Request{long, long, long}
	for len(items) > 0 {
		d.prep.inFlight.add(maxUnapplied - 1) // pretend that the transaction is this large
		if n := d.prep.Validate(d.tree, items, 1); n != 1 || !d.prep.Crowded() {
			t.Fatalf("%d requests of %d were taken", n, len(items))
		}
		d.flush()
		if n := d.prep.Validate(d.tree, items, 1); n != 0 {
			t.Fatalf("%d requests were taken before the one before was applied", n)
		}
		d.apply()
		items = items[1:]
	}
	if d.prep.Crowded() || d.prep.inFlight.bytes != 0 {
		t.Errorf("%d bytes are said to be in flight", d.prep.inFlight.bytes)
	}
}

func TestCloseKeepsANodeThatHasReplacedItsEphemeral(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	d.wantAll(messages.ErrOK, d.create("/a", stage.FlagEphemeral))
	d.apply()
	d.wantAll(messages.ErrOK, d.delete("/a", -1), d.create("/a", 0), d.code(messages.OpCloseSession, nil))
	if paths := d.waiting[2].Body.(*messages.CloseSessionTxn).Paths; len(paths) != 0 {
		t.Errorf("the end of the session deletes %q", paths)
	}
}

func TestNextPartOfACloseWaitsForThePreviousOne(t *testing.T) {
	d := newKit(t, stage.PrepOptions{MaxEnded: 1})
	d.wantAll(messages.ErrOK, d.create("/a", stage.FlagEphemeral), d.create("/b", stage.FlagEphemeral), d.code(messages.OpCloseSession, nil))
	for _, want := range []int{2, 1, 0} {
		d.prep.EndSessions(d.tree, d.now)
		d.flush()
		d.applyWaiting()
		if left, _ := d.tree.EphemeralUse(kitSession); left != want {
			t.Fatalf("%d ephemerals are left, want %d", left, want)
		}
	}
}

func TestLeaderExpiresTheSessionOfAnotherServer(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	d.prep.Lead(1)
	d.prep.owners.move(&messages.SessionOwnership{Session: kitSession, Server: 2})
	d.wantAll(messages.ErrSessionMoved, d.code(messages.OpCloseSession, nil))
	d.wantAll(messages.ErrOK, d.codeOf(messages.Request{Session: kitSession, Op: messages.OpCloseSession}))
}

func TestLeaderKnowsTheLastPendingWriteOfEachSession(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	d.prep.Lead(1)
	body := actortest.CreateRequest("/a", actortest.OpenACL(), stage.FlagSequential)
	for _, id := range []messages.SessionID{1, 2, 3, 2, 2} {
		d.wantAll(messages.ErrOK, d.codeOf(messages.Request{Conn: 1, Session: id, Local: true, Op: messages.OpCreate, Body: body}))
	}
	d.waiting = d.waiting[:1]
	d.applyWaiting()
	for id, want := range map[messages.SessionID]uint32{1: 0, 2: 5, 3: 3} {
		if got := d.prep.lastWrites.of(id); got.Counter() != want {
			t.Errorf("a reconnect of session %v waits for %v, want write %d", id, got, want)
		}
	}
}

func TestWriteOfALinearizableSessionIsNotTakenForARead(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	body := actortest.CreateRequest("/a", actortest.OpenACL(), 0)
	d.wantAll(messages.ErrOK, d.codeOf(messages.Request{Conn: 1, Fresh: true, Op: messages.OpCreate, Body: body}))
}

func TestEphemeralsOfASessionAreLimited(t *testing.T) {
	for _, o := range []stage.PrepOptions{{MaxEphemerals: 2}, {MaxEphemeralBytes: 4}} {
		d := newKit(t, o)
		d.wantAll(messages.ErrOK, d.create("/a", stage.FlagEphemeral), d.create("/b", stage.FlagEphemeral))
		d.wantAll(messages.ErrBadArguments, d.create("/c", stage.FlagEphemeral))
		d.wantAll(messages.ErrOK, d.delete("/a", -1), d.create("/c", stage.FlagEphemeral))
	}
}

func TestRejectionsReturnToTheirOwnServers(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	d.prep.Lead(1)
	var requests []messages.Request
	for _, origin := range []messages.ServerID{2, 3, 2} {
		requests = append(requests, messages.Request{Origin: origin, Op: messages.OpDelete})
	}
	d.prep.Validate(d.tree, requests, d.now)
	sent := actortest.Sent[*messages.RemoteCompletions](d.prep.Flush(), messages.SlotNext)
	if len(sent) != 2 || sent[0].Server != 2 || len(sent[0].Items) != 2 || sent[1].Server != 3 {
		t.Errorf("prep sends %+v", sent)
	}
}
