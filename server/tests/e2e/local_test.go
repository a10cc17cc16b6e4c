package e2e_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// take takes a client's session up at a server, once.
func take(t *testing.T, m *servertest.Member, c *client.Client) (*client.Client, error) {
	t.Helper()
	session, password := c.Session()
	got, err := client.Connect(servertest.Context(t), client.Options{
		Servers: []string{m.Address()}, Timeout: c.Timeout(), Session: session, Password: password, KeepSession: true,
	})
	if err == nil {
		t.Cleanup(got.Abandon)
	}
	return got, err
}

// A local session does what any other does, but for ephemerals; its server alone knows it.
func TestLocalSessions(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Observers: 1, Keys: servertest.Keys("localSessionsEnabled=true")})
	ctx := servertest.Context(t)
	for i, m := range e.Members {
		c := m.Connect()
		path := fmt.Sprintf("/n%d", i)
		if _, err := c.Create(ctx, path, nil, client.Persistent); err != nil {
			t.Fatalf("server %d: %v", m.ID, err)
		}
		if _, err := c.Set(ctx, path, []byte("x"), 0); err != nil {
			t.Errorf("server %d: %v", m.ID, err)
		}
		if err := c.Sync(ctx, "/"); err != nil {
			t.Errorf("server %d: %v", m.ID, err)
		}
		if _, err := c.Create(ctx, path+"/e", nil, client.Ephemeral); !errors.Is(err, messages.ErrEphemeralOnLocalSession) {
			t.Errorf("server %d: an ephemeral: %v", m.ID, err)
		}
		c.Abandon()
		if _, err := take(t, e.Members[(i+1)%4], c); !errors.Is(err, client.ErrSessionExpired) {
			t.Errorf("server %d: taken up at the next one: %v", m.ID, err)
		}
		next, err := take(t, m, c)
		if err != nil {
			t.Fatalf("server %d: taken up there: %v", m.ID, err)
		}
		if _, err := next.Set(ctx, path, []byte("y"), 1); err != nil {
			t.Errorf("server %d: %v", m.ID, err)
		}
		if err := next.Close(); err != nil {
			t.Errorf("server %d: its goodbye: %v", m.ID, err)
		}
		if _, err := take(t, m, next); !errors.Is(err, client.ErrSessionExpired) {
			t.Errorf("server %d: taken up after its end: %v", m.ID, err)
		}
	}
}

// A silent client's local session ends, and a client that only pings keeps its.
func TestLocalSessionsExpireAtTheirServer(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("localSessionsEnabled=true")})
	ctx := servertest.Context(t)
	short := func(o *client.Options) { o.Timeout = shortTimeout }
	alive, silent := e.Members[0].Connect(short), e.Members[0].Connect(short)
	before, _ := alive.Session()
	silent.Abandon()
	servertest.Eventually(t, "one session is left", func() bool {
		return strings.Contains(e.Members[0].Word("mntr"), "zk_local_sessions\t1\n")
	})
	if _, err := take(t, e.Members[0], silent); !errors.Is(err, client.ErrSessionExpired) {
		t.Errorf("the silent one is taken up: %v", err)
	}
	if _, err := alive.Exists(ctx, "/"); err != nil {
		t.Errorf("the one that pings: %v", err)
	}
	if now, _ := alive.Session(); now != before {
		t.Error("it has another session now")
	}
}

// An election costs local sessions their connections, not their lives.
func TestLocalSessionsOutliveAnElection(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("localSessionsEnabled=true")})
	ctx := servertest.Context(t)
	leader := e.Leader()
	c := e.Follower().Connect()
	before, _ := c.Session()
	if _, err := c.Create(ctx, "/a", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	leader.Stop()
	servertest.Eventually(t, "a write", func() bool {
		_, err := c.Set(ctx, "/a", nil, -1)
		return err == nil
	})
	if now, _ := c.Session(); now != before {
		t.Error("it has another session now")
	}
}

// The first ephemeral makes a session everybody's.
func TestLocalSessionsBecomeGlobal(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{
		Voters: 3, Keys: servertest.Keys("localSessionsEnabled=true", "localSessionsUpgradingEnabled=true"),
	})
	ctx := servertest.Context(t)
	watcher := e.Members[0].Connect()
	for i, m := range e.Members {
		c := m.Connect()
		if _, err := c.Create(ctx, "/none/e", nil, client.Ephemeral); !errors.Is(err, messages.ErrNoNode) {
			t.Errorf("server %d: %v", m.ID, err)
		}
		path := fmt.Sprintf("/e%d", i)
		for _, name := range []string{path, path + "b"} {
			if _, err := c.Create(ctx, name, nil, client.Ephemeral); err != nil {
				t.Fatalf("server %d: %v", m.ID, err)
			}
		}
		c.Abandon()
		next, err := take(t, e.Members[(i+1)%3], c)
		if err != nil {
			t.Fatalf("server %d: taken up at the next one: %v", m.ID, err)
		}
		if list, err := next.Ephemerals(ctx, "/"); err != nil || len(list) != 2 {
			t.Errorf("server %d: its ephemerals at the next one: %v, %v", m.ID, list, err)
		}
		if err := next.Close(); err != nil {
			t.Errorf("server %d: %v", m.ID, err)
		}
		if err := watcher.Sync(ctx, "/"); err != nil {
			t.Fatal(err)
		}
		if _, err := watcher.Exists(ctx, path); !errors.Is(err, messages.ErrNoNode) {
			t.Errorf("server %d: after its end its ephemeral: %v", m.ID, err)
		}
	}
}
