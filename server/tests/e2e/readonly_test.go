package e2e_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func acceptReadOnly(o *client.Options) { o.ReadOnly = true }

// A member that has lost the others serves reads to those who accept that, and goes back to its ensemble with all of them.
func TestReadOnlyMember(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("readonlymode.enabled=true")})
	ctx := servertest.Context(t)
	writer := e.Members[0].Connect()
	if _, err := writer.Create(ctx, "/seen", []byte("x"), client.Persistent); err != nil {
		t.Fatal(err)
	}
	session, password := writer.Session()
	e.Members[1].Stop()
	e.Members[2].Stop()
	e.Members[0].AwaitMode("read-only")

	reads := e.Members[0].Connect(acceptReadOnly)
	if data, _, err := reads.Get(ctx, "/seen"); err != nil || string(data) != "x" {
		t.Errorf("a read: %q, %v", data, err)
	}
	if _, err := reads.Create(ctx, "/none", nil, client.Persistent); !errors.Is(err, messages.ErrNotReadOnly) {
		t.Errorf("a write: %v", err)
	}
	if err := reads.Sync(ctx, "/"); !errors.Is(err, messages.ErrNotReadOnly) {
		t.Errorf("a sync: %v", err)
	}
	for name, o := range map[string]client.Options{
		"a client that wants to write":            {},
		"the holder of a session of the ensemble": {ReadOnly: true, Session: session, Password: password},
	} {
		o.Servers = []string{e.Members[0].Address()}
		c, err := client.Connect(ctx, o)
		if err == nil {
			_ = c.Close()
		}
		if err == nil || errors.Is(err, client.ErrSessionExpired) {
			t.Errorf("%s: %v; it must be told to look elsewhere", name, err)
		}
	}

	e.Members[1].Start()
	e.Leader()
	servertest.Eventually(t, "the ensemble serves again", func() bool { return e.Members[0].Mode() != "read-only" })
	if _, err := writer.Create(ctx, "/again", nil, client.Persistent); err != nil && !errors.Is(err, client.ErrConnectionLoss) {
		t.Errorf("the old session: %v", err)
	}
	servertest.Eventually(t, "the reader is served by the ensemble", func() bool {
		_, err := reads.Create(ctx, "/by-reader", nil, client.Persistent)
		return err == nil || errors.Is(err, messages.ErrNodeExists)
	})
	if state := reads.State(); state != client.StateSyncConnected {
		t.Errorf("the reader believes that it is %v", state)
	}
}

// A stage that fails costs the connections; reads are served again by and by, and the search goes on beside it.
func TestReadOnlyMemberSurvivesAFailingStage(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	saboteur := &saboteur{}
	e := servertest.New(t, servertest.Options{
		Voters: 3, Panics: true, Keys: servertest.Keys("readonlymode.enabled=true", majorityFounds),
		Change: func(_ *servertest.Member, o *server.Options) { o.Wrap = saboteur.wrapActor },
	})
	e.Members[0].Start()
	e.Members[0].AwaitMode("read-only")
	ctx := servertest.Context(t)
	c := e.Members[0].Connect(acceptReadOnly)
	saboteur.arm("final", "Deliveries", 1)
	if _, err := c.ExistsW(ctx, "/zookeeper"); !errors.Is(err, client.ErrConnectionLoss) { // a read without a watch passes no stage
		t.Errorf("the read that made a stage fail: %v", err)
	}
	servertest.Eventually(t, "reads are served again", func() bool {
		_, err := c.Exists(ctx, "/zookeeper")
		return err == nil
	})
	if c.State() != client.StateConnectedReadOnly {
		t.Errorf("the reader believes that it is %v", c.State())
	}
	e.Members[1].Start()
	e.Leader()
}

func TestSessionsAreUncountedWithoutAQuorum(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("readonlymode.enabled=true")})
	m := e.Leader()
	uncounted := func() bool { return strings.Contains(m.HTTP("GET", "/sessions", "").Body, "uncounted") }
	others := e.Running(m)
	others[0].Stop()
	if uncounted() {
		t.Error("the sessions are uncounted, although a quorum serves")
	}
	others[1].Stop()
	m.AwaitMode("read-only")
	servertest.Eventually(t, "the sessions are uncounted", uncounted)
}
