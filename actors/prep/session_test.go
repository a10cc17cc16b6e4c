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
