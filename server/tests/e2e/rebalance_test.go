package e2e_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// startMove requests one move. The channel receives the response, which follows the client's reconnect.
func startMove(t *testing.T, m *servertest.Member, parameters ...string) <-chan string {
	done := make(chan string, 1)
	go func() {
		r, err := http.Post("http://"+m.AdminAddress()+"/rebalance?count=1"+strings.Join(parameters, ""), "", nil)
		if err != nil {
			t.Error(err)
			return
		}
		defer r.Body.Close()
		body, _ := io.ReadAll(r.Body)
		done <- string(body)
	}()
	return done
}

func mustContain(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Fatalf("no %q in %s", part, text)
		}
	}
}

func TestRebalanceTurnsAwayOnce(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const timeout = time.Minute
	for name, c := range map[string]struct {
		tries []int // the members that the client tries, of which only the last admits it
		want  []string
	}{
		"a circular list": {[]int{1, 2}, []string{`"moved":1`, `"skipped":{}`}},
		"one address":     {[]int{0, 0}, []string{`"returned":1`, `"skipped":{"returned":1}`}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := servertest.Start(t, servertest.Options{Voters: 3})
			first, session := openWire(t, e.Members[0], timeout)
			for _, i := range []int{0, 0, 0, 1, 1} {
				openWire(t, e.Members[i], timeout)
			}
			done := startMove(t, e.Members[1])
			first.MustEnd("the oldest connection of the fullest member")
			mustContain(t, e.Members[2].HTTP("POST", "/rebalance?count=1", "").Body, "another rebalance is in progress")
			for n, i := range c.tries {
				r, err := servertest.DialWire(t, e.Members[i].Address()).Handshake(timeout, session.Session, session.Password)
				if admitted := err == nil && r.Session == session.Session; admitted != (n == len(c.tries)-1) {
					t.Fatalf("attempt %d, on %v: admitted is %t, %v", n+1, e.Members[i], admitted, err)
				}
			}
			mustContain(t, servertest.Receive(t, "the response", done), c.want[0])
			mustContain(t, e.Members[0].HTTP("GET", "/rebalance", "").Body, c.want[1])
			mustContain(t, e.Members[2].HTTP("GET", "/sessions?group=events&filter="+session.Session.String(), "").Body,
				"ended (rebalanced): an operator ran troupe rebalance", "turned the client away once")
		})
	}
}

func TestRebalanceKeepsTheSessionOfASlowClient(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const timeout = 6 * time.Second
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("minSessionTimeout=6000")})
	m := e.Follower()
	slow, session := openWire(t, m, timeout)
	openWire(t, m, time.Minute)
	done := startMove(t, m)
	slow.MustEnd("the move")
	later, _ := openWire(t, m, timeout+time.Second)
	later.MustEnd("the expiry of a silent session with a later deadline")
	r, err := servertest.DialWire(t, m.Address()).Handshake(timeout, session.Session, session.Password)
	if err != nil || r.Session != session.Session {
		t.Fatalf("the session has expired, or the turn-away has not lapsed: %+v, %v", r, err)
	}
	mustContain(t, servertest.Receive(t, "the response", done), `"returned":1`)
}

func TestRebalanceDoesNotWaitForAClosedSession(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	first, session := openWire(t, e.Members[0], time.Minute)
	openWire(t, e.Members[0], time.Minute)
	done := startMove(t, e.Members[0])
	first.MustEnd("the move")
	back := servertest.DialWire(t, e.Members[1].Address())
	if _, err := back.Handshake(time.Minute, session.Session, session.Password); err != nil {
		t.Fatal(err)
	}
	back.Send(jutetest.Request(1, messages.OpCloseSession, nil))
	if response := servertest.Receive(t, "the response", done); strings.Contains(response, "missing") {
		t.Error(response)
	}
}

func TestRebalanceSkipsClients(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for _, keeper := range []string{"true", "false"} {
		e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("minSessionTimeout=1000", "keeper.compatible="+keeper)})
		m := e.Members[0]
		if _, err := m.Connect().CreateWith(servertest.Context(t), "/owned", nil, client.CreateOptions{Mode: client.Ephemeral}); err != nil {
			t.Fatal(err)
		}
		m.Connect(func(o *client.Options) { o.Timeout = 5 * time.Second })
		clickHouse := servertest.SessionWire(t, m.Address(), time.Minute)
		clickHouse.Send(jutetest.Request(1, messages.OpGetData, (&jute.PathWatch{Path: []byte(messages.KeeperFlagsPath)}).Append(nil)))
		if _, err := clickHouse.Reply(1); err != nil {
			t.Fatal(err)
		}
		mustContain(t, m.HTTP("POST", "/rebalance?count=9", "").Body, `"moves":0`, `{"clickhouse":1,"ephemerals":1,"short_timeout":1}`)
		mustContain(t, m.HTTP("GET", "/rebalance?ephemerals=true", "").Body, `"moves":1`)
	}
}

func TestRebalanceSelectsMembers(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	mustContain(t, servertest.Standalone(t).HTTP("GET", "/rebalance", "").Body, "standalone")
	e := servertest.Start(t, servertest.Options{
		Voters: 3, Observers: 1, Keys: servertest.Keys("leaderServes=no", "localSessionsEnabled=true"),
	})
	m, leader := e.Follower(), e.Leader()
	openWire(t, m, time.Minute)
	for query, want := range map[string]int{"": 2, "?observers=true": 3} {
		body := m.HTTP("GET", "/rebalance"+query, "").Body
		mustContain(t, body, `"local_session":1`)
		if strings.Count(body, `"member"`) != want {
			t.Errorf("%q: want %d members in %s", query, want, body)
		}
	}
	for query, name := range map[string]string{"": "count", "?count=0": "count", "?count=1001": "count", "?count=1&observers=x": "observers"} {
		mustContain(t, m.HTTP("POST", "/rebalance"+query, "").Body, "invalid "+name)
	}
	e.Members[3].Stop()
	mustContain(t, leader.HTTP("GET", "/rebalance", "").Body, `"even":true`)
	m.Stop()
	mustContain(t, leader.HTTP("POST", "/rebalance?count=1", "").Body, "no report from server")
}

func TestRebalanceAcceptsANewSession(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	full := e.Members[0]
	for range 2 { // these clients are skipped
		if _, err := full.Connect().CreateWith(servertest.Context(t), "/owned", nil,
			client.CreateOptions{Mode: client.EphemeralSequential}); err != nil {
			t.Fatal(err)
		}
	}
	replace := func(old *servertest.Wire, to *servertest.Member, want string) *servertest.Wire {
		done := startMove(t, full)
		old.MustEnd("the move")
		next, _ := openWire(t, to, time.Minute)
		mustContain(t, servertest.Receive(t, "the response", done), want)
		return next
	}
	w, _ := openWire(t, full, time.Minute)
	for range 3 {
		w = replace(w, full, `"moved":0,"returned":1}`)
	}
	mustContain(t, full.HTTP("GET", "/rebalance", "").Body, `"moves":0`, `"returned":1}`)
	w, _ = openWire(t, full, time.Minute)
	replace(w, e.Members[1], `"moved":1,"returned":0}`)
}

func TestRebalanceReportsAnExpiredSession(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("minSessionTimeout=6000")})
	m := e.Follower()
	_, frozen := openWire(t, m, 6*time.Second)
	openWire(t, m, time.Minute)
	mustContain(t, servertest.Receive(t, "the response", startMove(t, m)), `"missing":["`+frozen.Session.String())
	if r, _ := servertest.DialWire(t, m.Address()).Handshake(time.Minute, frozen.Session, frozen.Password); r.Session != 0 {
		t.Error("the session has outlived the step")
	}
}

// Another process of the same application can connect at any time.
func TestRebalanceWaitsForAnOwnerDespiteANewSession(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("minSessionTimeout=6000")})
	m := e.Follower()
	owner, session := openWire(t, m, 6*time.Second)
	createAll(owner, 1, int32(client.Ephemeral), func(int) string { return "/first" })
	second, _ := openWire(t, m, time.Minute)
	createAll(second, 1, int32(client.Ephemeral), func(int) string { return "/second" })
	done := startMove(t, m, "&ephemerals=true")
	owner.MustEnd("the move")
	openWire(t, e.Leader(), 6*time.Second)
	mustContain(t, servertest.Receive(t, "the response", done), `"moved":0`, `"missing":["`+session.Session.String())
}
