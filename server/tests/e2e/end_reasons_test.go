package e2e_test

import (
	"fmt"
	"net"
	"os"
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

// reachedElsewhere lists the reasons that need another setup, with the test that asserts each.
var reachedElsewhere = map[messages.EndReason]string{
	messages.EndUnknown:     "TestConclusions",
	messages.EndStage:       "TestACommittedWriteThatPanicsInAStage",
	messages.EndServerError: "TestAWatchEventThatPanicsClosesOnlyItsConnection",
	messages.EndStopped:     "TestListenerRestartsAfterAnyNumberOfPanics",
	messages.EndUserRemoved: "TestWhoListsDenials",
	messages.EndNotServing:  "TestWhoExplainsAnExpiry",
	messages.EndRebalanced:  "TestRebalanceTurnsAwayOnce",
}

// openWire opens a session, and returns the response too.
func openWire(t *testing.T, m *servertest.Member, timeout time.Duration) (*servertest.Wire, jute.ConnectResponse) {
	t.Helper()
	w := servertest.DialWire(t, m.Address())
	r, err := w.Open(timeout)
	if err != nil {
		t.Fatal(err)
	}
	return w, r
}

func TestEveryReasonIsReached(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const long = time.Minute
	saslToken := func(token string) []byte { return jutetest.Request(1, messages.OpSASL, jute.AppendString(nil, token)) }
	ping := jutetest.Ping()
	sends := func(frames ...[]byte) func(*testing.T, *servertest.Member) {
		return func(t *testing.T, m *servertest.Member) {
			w, _ := openWire(t, m, long)
			for _, frame := range frames {
				w.Send(frame)
			}
		}
	}
	resumes := func(password func(jute.ConnectResponse) []byte) func(*testing.T, *servertest.Member) {
		return func(t *testing.T, m *servertest.Member) {
			_, r := openWire(t, m, long)
			_, _ = servertest.DialWire(t, m.Address()).Handshake(long, r.Session, password(r))
		}
	}
	ends := func(t *testing.T, m *servertest.Member) {
		_, r := openWire(t, m, long)
		m.HTTP("POST", fmt.Sprintf("/sessions/%v/end", r.Session), "")
	}
	logins := []string{"sasl.users=ann", "sasl.passwords=secret", "sessionRequireClientSASLAuth=true"}
	cases := map[messages.EndReason]struct {
		keys []string
		act  func(*testing.T, *servertest.Member)
		log  string
	}{
		messages.EndClosed: {act: sends(jutetest.Request(1, messages.OpCloseSession, nil))},
		messages.EndExpired: {keys: []string{"tickTime=50", "minSessionTimeout=100"}, log: "session expired; for details",
			act: func(t *testing.T, m *servertest.Member) { openWire(t, m, time.Millisecond) }},
		messages.EndOperator:     {act: ends, log: "session was ended by an operator"},
		messages.EndSessionEnded: {act: ends},
		messages.EndDisconnected: {act: func(t *testing.T, m *servertest.Member) { _ = servertest.SessionWire(t, m.Address(), long).Close() }},
		messages.EndNetwork: {act: func(t *testing.T, m *servertest.Member) {
			c := servertest.SessionWire(t, m.Address(), long).Conn.(*net.TCPConn)
			_ = c.SetLinger(0) // the close resets the connection
			_ = c.Close()
		}},
		messages.EndMoved:   {act: resumes(func(r jute.ConnectResponse) []byte { return r.Password })},
		messages.EndRefused: {act: resumes(func(jute.ConnectResponse) []byte { return []byte("wrong") })},
		messages.EndHandshakeTimeout: {keys: []string{"sessionlessCnxnTimeout=50"},
			act: func(t *testing.T, m *servertest.Member) { servertest.DialWire(t, m.Address()) }},
		messages.EndLoginFailed:     {keys: logins, act: sends(saslToken(""), saslToken("username=ann")), log: "login_failed"},
		messages.EndLoginMissing:    {keys: logins, act: sends(ping), log: "presented no login"},
		messages.EndLoginUnfinished: {keys: logins, act: sends(saslToken(""), ping), log: "before its SASL login had finished"},
		messages.EndProtocol:        {act: sends(saslToken(""), jutetest.Request(2, 9999, nil)), log: "this server has no SASL users"},
		messages.EndLimit: {keys: []string{"largeRequestThreshold=10", "largeRequestMaxBytes=20"},
			act: sends(jutetest.Request(1, messages.OpGetData, make([]byte, 100)))},
		messages.EndCommand: {act: func(_ *testing.T, m *servertest.Member) { m.Word("ruok") }},
	}
	manual, err := os.ReadFile("../../../cmd/troupe/manual/troubleshooting.md")
	if err != nil {
		t.Fatal(err)
	}
	reasons, _, _ := strings.Cut(string(manual), "## I get NoAuth")
	if rows := strings.Count(reasons, "\n| `"); rows != messages.EndReasons {
		t.Errorf("the manual lists %d reasons, want %d", rows, messages.EndReasons)
	}
	for reason := range messages.EndReason(messages.EndReasons) {
		c, here := cases[reason]
		if !strings.Contains(string(manual), "\n| `"+reason.String()+"` |") || here == (reachedElsewhere[reason] != "") {
			t.Errorf("the reason %v needs a row in the manual, and exactly one test", reason)
		}
		if !here {
			continue
		}
		t.Run(reason.String(), func(t *testing.T) {
			t.Parallel()
			m, metric := servertest.Standalone(t, c.keys...), fmt.Sprintf("connections_closed_total{reason=%q}", reason)
			if reason <= messages.EndOperator {
				metric = fmt.Sprintf("sessions_ended_total{reason=%q}", reason)
			}
			before := m.Metrics()[metric]
			c.act(t, m)
			servertest.Eventually(t, metric+" increases", func() bool { return m.Metrics()[metric] > before })
			m.AwaitLog(c.log)
		})
	}
}

func TestAMassExpiryIsLoggedInFewLines(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const sessions = 300
	m := servertest.Standalone(t, "tickTime=100", "minSessionTimeout=1000", "maxClientCnxns=0")
	for range sessions {
		_ = servertest.SessionWire(t, m.Address(), time.Second).Close()
	}
	m.AwaitLog("too many to log")
	servertest.Eventually(t, "all expiries are counted and remembered", func() bool {
		found := m.HTTP("GET", "/sessions?group=events&state=ended&limit=1000", "").Body
		return m.Metrics()[`sessions_ended_total{reason="expired"}`] == sessions && strings.Count(found, `"outcome":"expired"`) == sessions
	})
	if lines := strings.Count(m.Log(), "session expired;"); lines < 100 || lines >= sessions {
		t.Errorf("%d lines for %d expiries", lines, sessions)
	}
}

func TestStoriesHideTheNamesThatACLsHide(t *testing.T) {
	t.Parallel()
	p, ann := openWithRoles(t)
	ctx := servertest.Context(t)
	createWithACL(t, ann, "/closed", "", creatorOnly)
	readOnly := client.CreateOptions{Mode: client.Ephemeral, ACL: messages.WorldACL(messages.PermRead)}
	if _, err := ann.CreateWith(ctx, "/closed/hidden-name", nil, readOnly); err != nil {
		t.Fatal(err)
	}
	if _, err := ann.Set(ctx, "/closed/hidden-name", nil, -1); code(err) != messages.ErrNoAuth {
		t.Fatal(err)
	}
	_ = ann.Close()
	for _, state := range []string{"ended", "denied"} {
		query := "/sessions?group=events&state=" + state
		if text := p.textAs("olga", query); strings.Contains(text, "hidden-name") || strings.Count(text, `"hidden_paths":1`) != 2 {
			t.Errorf("%s, as an operator: %s", state, text)
		}
		if text := p.textAs("olga", query+"&filter=/closed/hidden-name"); !strings.Contains(text, `"stories":[]`) {
			t.Errorf("%s: a guess was confirmed: %s", state, text)
		}
		if text := p.textAs("adam", query+"&filter=/closed"); strings.Count(text, "/closed/hidden-name") != 2 {
			t.Errorf("%s, as an admin: %s", state, text)
		}
	}
}
