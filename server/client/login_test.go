package client_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// breakage makes one step of connecting to a server of a model fail or hang.
type breakage struct {
	step  string
	hangs bool
}

// forEachBreakage runs a test for each step of connecting. The options use all steps, with the servers a and b.
func forEachBreakage(t *testing.T, test func(t *testing.T, m *model, o client.Options, b breakage)) {
	for _, step := range []string{"DNS", "TCP", "TLS", "handshake", "SASL", "Auth"} {
		for _, hangs := range []bool{false, true} {
			t.Run(fmt.Sprint(step, "/hangs=", hangs), func(t *testing.T) {
				withModelAndJitter(t, seededJitter(1), func(t *testing.T, m *model) { test(t, m, m.withAllSteps(), breakage{step, hangs}) })
			})
		}
	}
}

func (m *model) withAllSteps() client.Options {
	ca := certtest.New(m.t, "CA")
	m.tls = &tls.Config{Certificates: []tls.Certificate{ca.TLS(certtest.Named("server", "a", "b"))}, SessionTicketsDisabled: true}
	o := m.options("a", "b")
	o.TLS, o.SASL, o.Auth = trusting(ca), anyHost{}, []client.Auth{{Scheme: "digest", Auth: []byte("amy:secret")}}
	o.LookupHost = func(ctx context.Context, host string) ([]string, error) {
		if err := m.failStep(ctx, host, "DNS"); err != nil {
			return nil, err
		}
		return []string{host}, nil
	}
	return o
}

// anyHost is echoing for any server. Its first starts fail like those of a mechanism whose KDC is down.
type anyHost struct {
	echoing
	failures *atomic.Int32
}

func (m anyHost) Start(string) (sasl.Exchange, error) {
	if m.failures != nil && m.failures.Add(-1) >= 0 {
		return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	}
	return &echoExchange{}, nil
}

func stepOf(frame []byte, first bool) string {
	d := jute.NewDecoder(frame)
	switch op := jute.DecodeRequestHeader(&d).Op; {
	case first:
		return "handshake"
	case op == messages.OpSASL:
		return "SASL"
	case op == messages.OpAuth:
		return "Auth"
	}
	return "request"
}

// failStep returns the result of a step that precedes the connection.
func (m *model) failStep(ctx context.Context, host, step string) error {
	var b breakage
	if m.change(func() { b = m.broken[host] }); b.step != step {
		return nil
	}
	if b.hangs {
		<-ctx.Done()
	}
	return errors.New(step + " failed")
}

// breakStep reports whether the server closes the connection at this step.
func (m *model) breakStep(conn net.Conn, host, step string) bool {
	var b breakage
	if m.change(func() { b = m.broken[host] }); b.step == step && b.hangs {
		_, _ = io.Copy(io.Discard, conn)
	}
	return b.step == step
}

func (m *model) wantOpenSessions(want int) {
	m.t.Helper()
	var got int
	if m.change(func() { got = int(m.sessions) - len(m.closed) }); got != want {
		m.t.Errorf("%d sessions are open, want %d", got, want)
	}
}

func TestDialTriesTheNextServerAfterAnyStep(t *testing.T) {
	forEachBreakage(t, func(t *testing.T, m *model, o client.Options, b breakage) {
		m.broken["a"] = b
		s := currentSession(t, m.dialConn(o))
		mustSucceed(t, s.Sync(t.Context(), "/"))
		if auths := m.received(messages.OpAuth); s.Server() != "b:2181" || len(auths) != 1 {
			t.Errorf("connected to %s after the credentials %v", s.Server(), auths)
		}
		m.wantOpenSessions(1)
	})
}

func TestDialRetriesAnyStepOnlyWithWait(t *testing.T) {
	forEachBreakage(t, func(t *testing.T, m *model, o client.Options, b breakage) {
		m.broken["a"], m.broken["b"] = b, b
		_, err := client.Dial(t.Context(), "", o)
		mustFailWith(t, err, client.ErrNoServer)
		o.Wait, o.Timeout = true, granted
		time.AfterFunc(granted*3/2, func() {
			m.change(func() {
				clear(m.broken)
				for id := range m.sessions { // the sessions of the failed attempts expire
					m.closed[id+1] = true
				}
			})
		})
		mustSucceed(t, currentSession(t, m.dialConn(o)).Sync(t.Context(), "/"))
		m.wantOpenSessions(1)
	})
}

func TestDialDoesNotRetryRejectedCredentials(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		o := m.withAllSteps()
		o.Wait, m.badAuth = true, true
		_, err := client.Dial(t.Context(), "", o)
		mustFailWith(t, err, client.ErrAuthFailed)
		if auths := m.received(messages.OpAuth); len(auths) != 1 {
			t.Errorf("the servers received %v", auths)
		}
	})
}

func TestDialWaitsForTheServicesThatALoginNeeds(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		var kdc, keyStore atomic.Int32
		kdc.Store(4)
		o := m.withAllSteps()
		o.Wait, o.SASL = true, anyHost{failures: &kdc}
		m.tls.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
			if keyStore.Add(1) <= 4 {
				return nil, errors.New("the key store is unavailable")
			}
			return nil, nil
		}
		m.dialConn(o)
		m.wantOpenSessions(1)
	})
}

func TestShortTimeoutLeavesTimeToConnect(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		o := m.withAllSteps()
		o.Timeout, m.latency = time.Millisecond, 1500*time.Millisecond
		if s := currentSession(t, m.dialConn(o)); s.Server() != "a:2181" {
			t.Errorf("connected to %s", s.Server())
		}
	})
}

func TestDialWithWaitNamesTheLastFailure(t *testing.T) {
	withModelAndJitter(t, seededJitter(1), func(t *testing.T, m *model) {
		o := m.options("a")
		o.Wait = true
		o.Dial = func(context.Context, string) (net.Conn, error) { // an echo of the connect request has no timeout, like a refusal
			near, far := net.Pipe()
			go func() { _, _ = io.Copy(far, far) }()
			return near, nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := client.Dial(ctx, "", o)
		if mustFailWith(t, err, context.DeadlineExceeded); !strings.Contains(err.Error(), "refused to open a session") {
			t.Fatal(err)
		}
	})
}

func TestNextSessionDoesNotWaitAWholeTimeoutForASilentServer(t *testing.T) {
	withModelAndJitter(t, seededJitter(1), func(t *testing.T, m *model) {
		o := m.options("a")
		o.Timeout = granted
		conn := m.dialConn(o)
		m.change(func() { m.broken["a"] = breakage{"handshake", true} })
		time.AfterFunc(granted, func() { m.change(func() { clear(m.broken) }) })
		currentSession(t, conn).Abandon()
		ctx, cancel := context.WithTimeout(t.Context(), granted*7/5) // the model's clock is simulated
		defer cancel()
		_, err := conn.Session(ctx)
		mustSucceed(t, err)
	})
}
