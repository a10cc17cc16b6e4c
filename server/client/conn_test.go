package client_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

func (m *model) dialConn(o client.Options) *client.Conn {
	m.t.Helper()
	conn, err := client.Dial(m.t.Context(), "", o)
	mustSucceed(m.t, err)
	m.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func currentSession(t *testing.T, conn *client.Conn) *client.Client {
	t.Helper()
	s, err := conn.Session(t.Context())
	mustSucceed(t, err)
	return s
}

// expire makes the model expire a session, and waits until the client has noticed.
func (m *model) expire(s *client.Client) {
	id, _ := s.Session()
	m.change(func() { m.closed[id] = true })
	s.DropConnection()
	<-s.Done()
}

func TestRetryDoesNotContinueOnTheNextSession(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		conn := m.dialConn(m.options("a"))
		s := currentSession(t, conn)
		m.set(down, "a")
		write := inBackground(func() error {
			return s.Retry(t.Context(), func() error { _, err := s.Set(t.Context(), "/n", nil, -1); return err })
		})
		read := inBackground(func() error { _, err := conn.Exists(t.Context(), "/n"); return err })
		advance(2 * granted)
		m.set(healthy, "a")
		if currentSession(t, conn) == s {
			t.Fatal("the Conn returned the expired session")
		}
		advance(granted)
		mustFailWith(t, <-write, client.ErrSessionExpired)
		mustFailWith(t, <-read, client.ErrSessionExpired)
		if late := m.received(messages.OpSetData, messages.OpExists); len(late) > 0 {
			t.Errorf("the server received %+v", late)
		}
	})
}

func TestConnRepeatsCredentialsAndEndsWhenTheyAreRejected(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		o := m.options("a")
		o.Auth = []client.Auth{{Scheme: "digest", Auth: []byte("amy:secret")}}
		conn := m.dialConn(o)
		mustSucceed(t, currentSession(t, conn).AddAuth(t.Context(), "digest", []byte("bob:secret")))
		for range 2 {
			m.expire(currentSession(t, conn))
			if got := currentSession(t, conn).Credentials(); len(got) != 2 {
				t.Fatalf("the new session has the credentials %q", got)
			}
		}
		m.change(func() { m.badAuth = true })
		m.expire(currentSession(t, conn))
		_, err := conn.Set(t.Context(), "/n", nil, -1)
		wantOutcome(t, err, client.ErrAuthFailed, client.OutcomeNotSent)
		mustFailWith(t, context.Cause(conn.Context()), client.ErrAuthFailed)
	})
}

func TestConnCallsWaitForASessionUntilTheirContextOrTheConnEnds(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		conn := m.dialConn(m.options("a"))
		m.set(down, "a")
		advance(2 * granted)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		wantOutcome(t, conn.Delete(ctx, "/n", -1), context.DeadlineExceeded, client.OutcomeNotSent)
		if state := conn.State(); state != client.StateDisconnected {
			t.Errorf("the state between sessions is %v", state)
		}
		waiting := inBackground(func() error { return conn.Delete(t.Context(), "/n", -1) })
		synctest.Wait()
		mustSucceed(t, conn.Close())
		if state := conn.State(); state != client.StateClosed {
			t.Errorf("the state after Close is %v", state)
		}
		wantOutcome(t, <-waiting, client.ErrClosed, client.OutcomeNotSent)
		mustSucceed(t, conn.Close())
	})
}

func TestDialRejectsInvalidConnectionStrings(t *testing.T) {
	for servers, want := range map[string]string{"": "no server", "a/b/": "invalid chroot", "a/other": "conflicts"} {
		if _, err := client.Dial(t.Context(), servers, client.Options{Chroot: "/app"}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Dial(%q): got error %v, want %q", servers, err, want)
		}
	}
}

func TestHooksAndLoggerReportTheLifeOfASession(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		var mu sync.Mutex
		var got []string
		note := func(a ...any) {
			mu.Lock()
			defer mu.Unlock()
			got = append(got, strings.TrimSpace(fmt.Sprintln(a...)))
		}
		var log strings.Builder
		m.latency = time.Millisecond
		o := m.options("a")
		o.Logger, o.Auth = slog.New(slog.NewTextHandler(&log, nil)), []client.Auth{{Scheme: "digest", Auth: []byte("amy:secret")}}
		o.Hooks = client.Hooks{
			State:      func(s client.State) { note(s) },
			SessionEnd: func(err error) { note("end", err != nil) },
			Request: func(op messages.OpCode, latency time.Duration, outcome client.Outcome, _ error) {
				if op == messages.OpSetData {
					note(latency, outcome)
				}
			},
		}
		c := m.connect(o)
		_, err := c.Set(t.Context(), "/n", nil, -1)
		mustSucceed(t, err)
		m.set(down, "a")
		advance(granted)
		_, err = c.Set(t.Context(), "/n", nil, -1)
		mustFailWith(t, err, client.ErrSessionExpired)
		if want := []string{"SyncConnected", "1ms done", "Disconnected", "Expired", "end true", "0s not sent"}; !slices.Equal(got, want) {
			t.Errorf("the hooks reported %q, want %q", got, want)
		}
		for _, want := range []string{"connected", "connection lost", "no server accepted", "session ended"} {
			if text := log.String(); !strings.Contains(text, want) || strings.Contains(text, "secret") {
				t.Errorf("the log lacks %q or contains a password:\n%s", want, text)
			}
		}
	})
}
