package client_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// echoing is a test mechanism. The client echoes the server's challenge and then expects "fine".
type echoing struct {
	slow    bool
	ownFail error
}

func (echoing) Name() string { return "ECHO" }
func (m echoing) Slow() bool { return m.slow }
func (m echoing) Start(host string) (sasl.Exchange, error) {
	if host != "127.0.0.1" {
		return nil, fmt.Errorf("host %q", host)
	}
	return &echoExchange{}, m.ownFail
}

type echoExchange struct{ steps int }

func (*echoExchange) User() string { return "ann" }
func (e *echoExchange) Step(token []byte) ([]byte, bool, error) {
	switch e.steps++; e.steps {
	case 1:
		return nil, false, nil
	case 2:
		return token, false, nil
	}
	if string(token) != "fine" {
		return nil, false, fmt.Errorf("%w: the server said %q", sasl.ErrRefused, token)
	}
	return nil, true, nil
}

// token expects a token from the client and replies to it.
func (c *fakeConn) token(want string, code messages.ErrCode, answer []byte) {
	c.t.Helper()
	h, body := c.expect(messages.OpSASL)
	d := jute.NewDecoder(body)
	if got, ok := d.View(); !ok || string(got) != want {
		c.t.Fatalf("token %q (null: %v), want %q", got, !ok, want)
	}
	c.reply(h.Xid, 0, code, jute.AppendBuffer(nil, answer))
}

// connectBySASL connects while the test plays the server.
func connectBySASL(t *testing.T, s *fakeServer, m sasl.Mechanism) (*fakeConn, <-chan error, func() *client.Client) {
	t.Helper()
	var c *client.Client
	done := inBackground(func() (err error) {
		c, err = client.Connect(testContext(t), client.Options{
			Servers: []string{s.addr()}, SASL: m, Auth: []client.Auth{{Scheme: "digest", Auth: []byte("a:b")}},
		})
		return err
	})
	conn := s.accept()
	conn.welcome(7, patience)
	return conn, done, func() *client.Client { return c }
}

// TestSASLComesFirst checks that, on every connection, nothing else is sent until the exchange is complete.
func TestSASLComesFirst(t *testing.T) {
	for _, slow := range []bool{false, true} {
		s := newFakeServer(t)
		conn, done, connected := connectBySASL(t, s, echoing{slow: slow})
		conn.token("", messages.ErrOK, []byte("who?"))
		conn.token("who?", messages.ErrOK, []byte("fine"))
		expectAuth(t, conn, "digest a:b")
		conn.reply(messages.XidAuth, 0, messages.ErrOK, nil)
		waitFor(t, done, nil)
		c := connected()
		t.Cleanup(c.Abandon)

		conn.Close()
		conn = s.accept()
		conn.welcome(7, patience)
		call := c.Send(messages.OpSync, jute.Path("/"))
		conn.token("", messages.ErrOK, []byte("again?"))
		conn.token("again?", messages.ErrOK, []byte("fine"))
		expectAuth(t, conn, "digest a:b")
		conn.reply(messages.XidAuth, 0, messages.ErrOK, nil)
		h, _ := conn.expect(messages.OpSync)
		conn.reply(h.Xid, 1, messages.ErrOK, nil)
		if err := call.Wait(testContext(t)); err != nil {
			t.Fatal(err)
		}
	}
}

// TestSASLErrors checks that errors identify the user, the server and the cause.
func TestSASLErrors(t *testing.T) {
	broken := errors.New("the ticket has expired")
	for name, c := range map[string]struct {
		play func(*fakeConn)
		m    echoing
		want []error
		text string
	}{
		"wrong credential": {func(c *fakeConn) {
			c.token("", messages.ErrOK, []byte("who?"))
			c.token("who?", messages.ErrAuthFailed, nil)
		}, echoing{}, []error{client.ErrAuthFailed}, `SASL ECHO login as "ann" to`},
		"required": {func(c *fakeConn) {
			c.token("", messages.ErrOK, []byte("who?"))
			c.token("who?", messages.ErrSessionClosedNeedsAuth, nil)
		}, echoing{}, []error{client.ErrAuthFailed, messages.ErrSessionClosedNeedsAuth}, `"ann"`},
		"a server that proves nothing": {func(c *fakeConn) {
			c.token("", messages.ErrOK, []byte("who?"))
			c.token("who?", messages.ErrOK, nil)
		}, echoing{}, []error{client.ErrAuthFailed, sasl.ErrRefused}, "the server said"},
		"ZooKeeper 3.5 refuses": {func(c *fakeConn) {
			c.token("", messages.ErrOK, []byte("who?"))
			c.expect(messages.OpSASL)
			c.Close()
		}, echoing{}, []error{client.ErrNoServer, client.ErrClosedByServer}, `"ann"`},
		"no SASL":   {func(c *fakeConn) { c.token("", messages.ErrOK, nil) }, echoing{}, []error{client.ErrNoServer, client.ErrNoSASL}, ""},
		"own fault": {func(*fakeConn) {}, echoing{ownFail: broken}, []error{client.ErrNoServer, broken}, "SASL ECHO"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFakeServer(t)
			conn, done, _ := connectBySASL(t, s, c.m)
			c.play(conn)
			err := <-done
			for _, want := range c.want {
				if !errors.Is(err, want) {
					t.Errorf("error %v, want %v", err, want)
				}
			}
			if !strings.Contains(err.Error(), c.text) || !strings.Contains(err.Error(), s.addr()) {
				t.Errorf("error %v doesn't tell %q", err, c.text)
			}
		})
	}
}
