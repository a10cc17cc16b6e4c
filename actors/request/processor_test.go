package request

import (
	"bytes"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// newProcessor is a request processor with some sessions in its tree.
func newProcessor(sessions ...messages.SessionID) *Processor {
	known := map[messages.SessionID]bool{}
	for _, s := range sessions {
		known[s] = true
	}
	lookup := func(id messages.SessionID) ([]byte, bool) { return []byte("secret"), known[id] }
	return New(lookup, 100, func(messages.SessionID) []byte { return make([]byte, messages.PasswordLength) })
}

func (p *Processor) takeUp(conn messages.ConnID, session messages.SessionID) {
	p.Connect(&messages.Connect{Conn: conn, Session: session, Password: []byte("secret"), Timeout: 4000})
	p.Revalidated(&messages.Revalidated{Conn: conn, Session: session, Timeout: 4000, Valid: true})
}

func write(conn messages.ConnID, session messages.SessionID) []messages.Request {
	return []messages.Request{{Conn: conn, Session: session, Op: messages.OpSetData}}
}

// The old connection's actor may still send what it had read before it heard that it has to end.
func TestRequestsOfAConnectionThatLostItsSessionAreDropped(t *testing.T) {
	p := newProcessor(7)
	p.takeUp(1, 7)
	p.Requests(write(1, 7))
	if got := actortest.Sent[*messages.Requests](p.Flush(), messages.SlotPrep); len(got) != 1 {
		t.Fatalf("the holder's write went %d times to prep", len(got))
	}
	p.takeUp(2, 7)
	p.Flush()
	p.Requests(write(1, 7))
	out := p.Flush()
	if len(actortest.Sent[*messages.Requests](out, messages.SlotPrep))+len(actortest.Sent[*messages.Requests](out, messages.SlotCommit)) > 0 {
		t.Error("a write of the former holder passed")
	}
	if got := actortest.Sent[*messages.CloseConn](out, messages.SlotConn); len(got) != 1 || got[0].Conn != 1 {
		t.Errorf("its connection was told %v", got)
	}
	p.Requests(write(2, 7))
	if got := actortest.Sent[*messages.Requests](p.Flush(), messages.SlotCommit); len(got) != 1 {
		t.Error("the new holder's write was dropped")
	}
}

func TestNewSessionsNeverGetAnIDThatIsInUse(t *testing.T) {
	p := newProcessor(100, 101, 103)
	var got []messages.SessionID
	for conn := range messages.ConnID(2) {
		p.Connect(&messages.Connect{Conn: conn + 1, Timeout: 4000})
	}
	for _, r := range actortest.Sent[*messages.Requests](p.Flush(), messages.SlotPrep)[0].Items {
		got = append(got, r.Session)
	}
	if len(got) != 2 || got[0] != 102 || got[1] != 104 {
		t.Errorf("got %v, want 102 and 104", got)
	}
}

func TestNothingStaysBound(t *testing.T) {
	p := newProcessor(7)
	p.Connect(&messages.Connect{Conn: 1, Timeout: 4000})
	p.SessionClosed(&messages.SessionClosed{Session: 100}) // final reports one that could not be opened
	p.takeUp(2, 7)
	p.ConnClosed(&messages.ConnClosed{Conn: 2, Session: 7})
	p.Connect(&messages.Connect{Conn: 3, Session: 8, Password: []byte("secret")})
	p.Connect(&messages.Connect{Conn: 4, Session: 7, Password: []byte("secret")})
	p.Revalidated(&messages.Revalidated{Conn: 4, Session: 7})
	if len(p.bound) > 0 {
		t.Errorf("still bound: %v", p.bound)
	}
}

// What no server could be sent is answered here, in its place among the session's requests.
func TestRequestsThatAreTooLongDoNotLeaveTheServer(t *testing.T) {
	p := newProcessor(7)
	p.longest = 1000
	p.takeUp(1, 7)
	p.Flush()
	items := append(write(1, 7), write(1, 7)...)
	items[0].Identities = []messages.Identity{{Scheme: "digest", ID: strings.Repeat("u", 1000)}}
	p.Requests(items)
	out := p.Flush()
	all, writes := actortest.Sent[*messages.Requests](out, messages.SlotCommit), actortest.Sent[*messages.Requests](out, messages.SlotPrep)
	rejected := actortest.Sent[*messages.Completions](out, messages.SlotCommit)
	if len(all) != 1 || len(all[0].Items) != 2 || len(writes) != 1 || len(writes[0].Items) != 1 ||
		len(rejected) != 1 || rejected[0].Items[0].Ticket != all[0].Items[0].Ticket || rejected[0].Items[0].Err != messages.ErrBadArguments {
		t.Errorf("commit got %v and %v, prep %v", all, rejected, writes)
	}
}

// The leader is asked about a session that this server doesn't know, but not with a password that no session has.
func TestOddPasswordsStayHere(t *testing.T) {
	p := newProcessor()
	p.InEnsemble(0)
	for length, asks := range map[int]int{0: 0, messages.PasswordLength: 1, 1_000_000: 0} {
		p.Connect(&messages.Connect{Conn: 1, Session: 7, Password: make([]byte, length)})
		out := p.Flush()
		if n := len(actortest.Sent[*messages.Revalidate](out, messages.SlotLeader)); n != asks {
			t.Errorf("a password of %d bytes: the leader is asked %d times", length, n)
		}
		if n := len(actortest.Sent[*messages.SessionRefused](out, messages.SlotConn)); n != 1-asks {
			t.Errorf("a password of %d bytes: the client is refused %d times", length, n)
		}
	}
}

// TestNewSessionsHaveTheirPassword keeps clients' sessions alive when a ZooKeeper goes on with the data: it computes the same password.
func TestNewSessionsHaveTheirPassword(t *testing.T) {
	for local := range 2 {
		p := New(func(messages.SessionID) ([]byte, bool) { return nil, false }, 100, txn.Password)
		if local == 1 {
			p.OpenLocally(newLocalSessions(), true)
		}
		p.Connect(&messages.Connect{Conn: 1, Timeout: 4000})
		d := jute.NewDecoder(actortest.Sent[*messages.Requests](p.Flush(), messages.SlotCommit)[0].Items[0].Body)
		_, got := d.Int(), d.Buffer()
		if !bytes.Equal(got, txn.Password(100)) {
			t.Errorf("the password is %x", got)
		}
	}
}
