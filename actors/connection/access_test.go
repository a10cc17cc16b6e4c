package connection

import (
	"crypto/x509"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// storedUserConn returns a TLS connection with a session, on a server that requires a login and has the stored user ann.
func storedUserConn(t *testing.T) *Conn {
	t.Helper()
	password, err := users.NewPassword("ann", "the secret of ann")
	if err != nil {
		t.Fatal(err)
	}
	directory := &users.Directory{}
	directory.Set(new(users.Table).With(users.User{Name: "ann", Password: password}))
	digest, _ := auth.NewDigest("", "")
	c := serving(t)
	if c.auth, err = auth.NewRegistry(auth.IP{}, digest, &auth.SASL{Users: directory}); err != nil {
		t.Fatal(err)
	}
	c.logins.encrypted, c.opts.RequireScheme = true, []string{auth.SchemeSASL}
	return c
}

func TestPasswordLoginNeedsTLSAndHasOneAttempt(t *testing.T) {
	right := digestFrame("ann:the secret of ann")
	otherScheme := jute.AuthPacket{Scheme: "ip", Auth: []byte("ann:the secret of ann")}
	for name, test := range map[string]struct {
		input  []byte
		tls    bool
		advice string // "" if the login succeeds
	}{
		"the password":          {right, true, ""},
		"twice":                 {slices.Concat(right, right), true, ""},
		"after an unknown user": {slices.Concat(digestFrame("bob:x"), right), true, ""},
		"after only the name":   {slices.Concat(digestFrame("ann"), right), true, ""},
		"a second guess":        {slices.Concat(digestFrame("ann:x"), right), true, "wrong password"},
		"an unknown user":       {digestFrame("bob:x"), true, "not a stored user"},
		"cleartext":             {right, false, "without TLS"},
		"another scheme":        {requestFrame(messages.XidAuth, messages.OpAuth, otherScheme.Append(nil)...), true, "no login"},
		"no attempt":            {nil, false, "no login"},
		"unfinished SASL":       {requestFrame(1, messages.OpSASL, 0, 0, 0, 0), true, "must wait for the login"},
	} {
		t.Run(name, func(t *testing.T) {
			c := storedUserConn(t)
			c.logins.encrypted = test.tls
			c.Bytes(slices.Concat(test.input, requestFrame(2, messages.OpGetData)), 3000)
			if test.advice == "" {
				wantOps(t, c, "getData")
				if n := len(c.logins.unwatched); n != 1 {
					t.Errorf("the removal of the user is watched %d times", n)
				}
				return
			}
			wantOps(t, c)
			wantClosed(t, c, "not authenticated")
			if got := c.loginAdvice(); !strings.Contains(got, test.advice) {
				t.Errorf("the advice is %q", got)
			}
		})
	}
}

func TestCertificateThatCannotLogInClosesTheConnection(t *testing.T) {
	c := testConn(t)
	c.opts.CertificateScheme = "unknown"
	c.setCertificate(nil)
	if c.authFailed {
		t.Fatal("a client without a certificate is rejected")
	}
	first := &x509.Certificate{}
	c.setCertificate(first)
	wantClosed(t, c, "client certificate")
	c.setCertificate(&x509.Certificate{})
	if c.peer.Certificate != first {
		t.Error("a second certificate replaces the first")
	}
}

func TestOversizedRequestNeedsTheLogin(t *testing.T) {
	c := storedUserConn(t)
	c.opts.RejectOversized, c.split.Limit = true, 100
	c.Bytes(setData(1, 200), 3000)
	wantOps(t, c)
	wantClosed(t, c, "jute.maxbuffer")
}

func TestOversizedCredentialsAreNotLoggedAsAPath(t *testing.T) {
	for op, want := range map[messages.OpCode]string{messages.OpSetData: "/secret", messages.OpAuth: "", messages.OpSASL: ""} {
		o := oversized{head: jute.AppendString(jute.AppendRequestHeader(nil, jute.RequestHeader{Op: op}), "/secret")}
		if _, path, _ := o.describe(); path != want {
			t.Errorf("%v has the path %q", op, path)
		}
	}
}

func TestThrottleLimitsSessionsAndOperatorLogins(t *testing.T) {
	for _, admitted := range []bool{true, false} {
		var reattached []bool
		throttled := func(c *Conn) *Conn {
			c.opts.Throttle.Tokens = 1
			c.admitSession = func(r bool) bool {
				reattached = append(reattached, r)
				return admitted
			}
			return c
		}
		for _, id := range []messages.SessionID{0, 9} {
			if out := throttled(testConn(t)).Bytes(connectFrame(0, 10000, id, false), 0); sends[*messages.Connect](out) != admitted {
				t.Errorf("admitted %v: session %v sends %v", admitted, id, out)
			}
		}
		if c := throttled(loggingIn(t)); admitted {
			authenticateClient(t, c, "secret")
		} else {
			send(c, 1, []byte{})
			wantClosed(t, c, "connection_throttle_tokens")
		}
		if !slices.Equal(reattached, []bool{false, true, false}) {
			t.Errorf("admitted %v: the throttle is called with %v", admitted, reattached)
		}
	}
}

func TestHandshakeRefusesAnOutdatedServer(t *testing.T) {
	for _, test := range []struct {
		seen                                   messages.Zxid
		readOnly, allowsReadOnly, waits, opens bool
	}{
		{seen: 100, opens: true},
		{seen: 101},
		{seen: 101, waits: true, opens: true},
		{readOnly: true},
		{readOnly: true, allowsReadOnly: true, opens: true},
	} {
		c := testConn(t)
		c.opts.ReadOnly = test.readOnly
		if test.waits {
			c.wait.suspend(Suspend{})
		}
		r := jute.ConnectRequest{LastZxidSeen: test.seen, Password: make([]byte, 16), HasReadOnly: true, ReadOnly: test.allowsReadOnly}
		if out := c.Bytes(jutetest.Frame(r.Append(nil)), 0); sends[*messages.Connect](out) != test.opens {
			t.Errorf("%+v: the handshake sends %v", test, out)
		}
	}
}

func TestLeaseDoesNotEndTheWaitForALeader(t *testing.T) {
	for state, want := range map[waitState]bool{awaitsLease: false, awaitsLeader: true} {
		w := waiting{state: state}
		w.leaseChanged()
		if w.active() != want {
			t.Errorf("state %d becomes %d", state, w.state)
		}
	}
}

// fixedExchange claims to be ann, and has the same result for every token.
type fixedExchange struct {
	done bool
	err  error
}

func (e fixedExchange) Step([]byte) ([]byte, bool, error) { return nil, e.done, e.err }
func (fixedExchange) User() string                        { return "ann" }

func TestOnlyAFinishedAndSuccessfulExchangeLogsIn(t *testing.T) {
	failure := errors.New("invalid ticket")
	for _, e := range []fixedExchange{{}, {done: true}, {err: failure}, {done: true, err: failure}} {
		c := saslConn(t, &auth.SASL{}, auth.SchemeSASL)
		c.exchange = e
		send(c, 1, []byte{})
		if c.allowed() != (e == fixedExchange{done: true}) || c.logins.inProgress != (e == fixedExchange{}) || c.authFailed != (e.err != nil) {
			t.Errorf("%+v: identities %v, logins %+v, failed %v", e, c.identities, c.logins, c.authFailed)
		}
	}
}

func TestSizeOfASASLTokenIsLimited(t *testing.T) {
	for size, want := range map[int]bool{maxSASLToken: false, maxSASLToken + 1: true} {
		c := saslConn(t, &auth.SASL{})
		c.exchange = fixedExchange{}
		send(c, 1, make([]byte, size))
		if c.cause.limit != want {
			t.Errorf("a token of %d bytes: %+v", size, c.cause)
		}
	}
}

func TestOnlyConnectionsWithoutASessionAreLimitedAsSuch(t *testing.T) {
	started, proving := testConn(t), serving(t)
	started.Bytes(connectFrame(0, 10000, 0, false)[:12], 0)
	proving.phase = phaseProving
	for c, want := range map[*Conn]bool{testConn(t): true, started: true, serving(t): false, proving: false} {
		if phase := c.phase; c.isSessionless() != want || c.HandshakeTimeout() != want || c.HandshakeTimeout() {
			t.Errorf("phase %d: want sessionless and timed out once: %v", phase, want)
		}
	}
}

func TestLargeRequestsShareABudget(t *testing.T) {
	request := setData(1, 200)
	size := len(request) - 4
	for _, third := range [][]byte{request, request[:10]} {
		c := serving(t)
		a := &connActor{rt: &engine.Runtime{Metrics: &engine.Metrics{}}, core: c, budgets: &budgets{}}
		c.opts.LargeRequest, c.opts.LargeRequests, c.admitLarge = size-1, int64(2*size), a.admitLarge
		deliver(c, slices.Concat(request, request, setData(1, 199)), 100)
		wantOps(t, c, "setData", "setData", "setData")
		c.Bytes(third, 3000)
		wantOps(t, c)
		if c.cause.why != messages.EndLimit {
			t.Errorf("after %d bytes of a third large request: %+v", len(third), c.cause)
		}
	}
}

func TestTokensOfAnOperatorAreLimitedWithAndWithoutSASL(t *testing.T) {
	with, without := loggingIn(t), loggingIn(t)
	with.exchange, without.auth = fixedExchange{}, testConn(t).auth
	for _, c := range []*Conn{with, without} {
		for i := range maxSASLTokens + 1 {
			send(c, 1, []byte{})
			if c.cause.limit != (i == maxSASLTokens) {
				t.Fatalf("after token %d: %+v", i+1, c.cause)
			}
		}
	}
}
