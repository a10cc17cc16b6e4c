package e2e_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// These tests use somebody else's client: github.com/go-zookeeper/zk.

var openToAll = zk.WorldACL(zk.PermAll)

type silent struct{}

func (silent) Printf(string, ...any) {}

// gozk is a connection of that client, with the states of its session.
type gozk struct {
	*zk.Conn
	states chan zk.State
}

func dialGozk(t *testing.T, address string, timeout time.Duration) *gozk {
	t.Helper()
	conn, events, err := zk.Connect([]string{address}, timeout, zk.WithLogger(silent{}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	c := &gozk{Conn: conn, states: make(chan zk.State, 1000)}
	go func() {
		for e := range events {
			if e.Type == zk.EventSession {
				c.states <- e.State
			}
		}
	}()
	c.await(t, zk.StateHasSession)
	return c
}

// setsWatches stands at the head of a test that sets watches with that client. Version 1.0.4 races with itself: after the
// handshake Conn.loop calls sendSetWatches, which reads Conn.lastZxid if there is a watch by then, while recvLoop writes
// it. Under the race detector that fails the test. What the detector says of the server's watches, the tests with our own
// client show.
func setsWatches(t *testing.T) {
	t.Helper()
	if actortest.RaceDetector {
		t.Skip("the client races with itself once it has a watch")
	}
}

// await passes over states until this one comes.
func (c *gozk) await(t *testing.T, want zk.State) {
	t.Helper()
	for servertest.Receive(t, "the session is in "+want.String(), c.states) != want {
	}
}

func must[T any](t *testing.T) func(T, error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func TestGozkNodes(t *testing.T) {
	t.Parallel()
	c := dialGozk(t, servertest.Standalone(t).Address(), servertest.Timeout)
	created := must[string](t)(c.Create("/a", []byte("one"), 0, openToAll))
	if created != "/a" {
		t.Errorf("created %q", created)
	}
	if _, err := c.Create("/a", nil, 0, openToAll); !errors.Is(err, zk.ErrNodeExists) {
		t.Errorf("create twice: %v", err)
	}
	if _, err := c.Create("/no/parent", nil, 0, openToAll); !errors.Is(err, zk.ErrNoNode) {
		t.Errorf("create without parent: %v", err)
	}
	data, stat, err := c.Get("/a")
	if err != nil || string(data) != "one" || stat.Version != 0 || stat.DataLength != 3 || stat.Czxid != stat.Mzxid {
		t.Errorf("get: %q %+v %v", data, stat, err)
	}
	stat, err = c.Set("/a", []byte("two"), 0)
	if err != nil || stat.Version != 1 || stat.Mzxid <= stat.Czxid {
		t.Errorf("set: %+v %v", stat, err)
	}
	if _, err := c.Set("/a", nil, 0); !errors.Is(err, zk.ErrBadVersion) {
		t.Errorf("set of an old version: %v", err)
	}
	for _, child := range []string{"/a/x", "/a/y"} {
		must[string](t)(c.Create(child, nil, 0, openToAll))
	}
	children, stat, err := c.Children("/a")
	slices.Sort(children)
	if err != nil || !slices.Equal(children, []string{"x", "y"}) || stat.NumChildren != 2 || stat.Cversion != 2 {
		t.Errorf("children: %v %+v %v", children, stat, err)
	}
	if err := c.Delete("/a", -1); !errors.Is(err, zk.ErrNotEmpty) {
		t.Errorf("delete with children: %v", err)
	}
	if err := c.Delete("/a/x", 7); !errors.Is(err, zk.ErrBadVersion) {
		t.Errorf("delete of another version: %v", err)
	}
	if err := c.Delete("/a/x", 0); err != nil {
		t.Error(err)
	}
	if there, _, err := c.Exists("/a/x"); there || err != nil {
		t.Errorf("exists after delete: %v %v", there, err)
	}
	if _, err := c.Sync("/a"); err != nil {
		t.Error(err)
	}
}

func TestGozkSequence(t *testing.T) {
	t.Parallel()
	c := dialGozk(t, servertest.Standalone(t).Address(), servertest.Timeout)
	must[string](t)(c.Create("/q", nil, 0, openToAll))
	var names []string
	for range 12 {
		names = append(names, must[string](t)(c.Create("/q/n-", nil, zk.FlagSequence, openToAll)))
	}
	if names[0] != "/q/n-0000000000" || names[11] != "/q/n-0000000011" || !slices.IsSorted(names) {
		t.Errorf("names %v", names)
	}
}

func TestGozkWatches(t *testing.T) {
	t.Parallel()
	setsWatches(t)
	address := servertest.Standalone(t).Address()
	watcher, writer := dialGozk(t, address, servertest.Timeout), dialGozk(t, address, servertest.Timeout)
	expect := func(events <-chan zk.Event, kind zk.EventType, path string) {
		t.Helper()
		if e := servertest.Receive(t, path, events); e.Type != kind || e.Path != path {
			t.Errorf("event %v, expected %v of %s", e, kind, path)
		}
	}
	_, _, created, err := watcher.ExistsW("/w")
	if err != nil {
		t.Fatal(err)
	}
	must[string](t)(writer.Create("/w", nil, 0, openToAll))
	expect(created, zk.EventNodeCreated, "/w")

	_, _, changed, err := watcher.GetW("/w")
	if err != nil {
		t.Fatal(err)
	}
	_, _, listed, err := watcher.ChildrenW("/w")
	if err != nil {
		t.Fatal(err)
	}
	must[*zk.Stat](t)(writer.Set("/w", []byte("new"), -1))
	expect(changed, zk.EventNodeDataChanged, "/w")
	must[string](t)(writer.Create("/w/child", nil, 0, openToAll))
	expect(listed, zk.EventNodeChildrenChanged, "/w")

	_, _, gone, err := watcher.ExistsW("/w/child")
	if err != nil {
		t.Fatal(err)
	}
	if err := writer.Delete("/w/child", -1); err != nil {
		t.Fatal(err)
	}
	expect(gone, zk.EventNodeDeleted, "/w/child")
}

// TestGozkEphemerals: they go with a closed session at once and with a lost one when it expires.
func TestGozkEphemerals(t *testing.T) {
	t.Parallel()
	setsWatches(t)
	address := servertest.Standalone(t).Address()
	watcher := dialGozk(t, address, servertest.Timeout)

	closing := dialGozk(t, address, servertest.Timeout)
	must[string](t)(closing.Create("/closing", nil, zk.FlagEphemeral, openToAll))
	there, stat, gone, err := watcher.ExistsW("/closing")
	if !there || err != nil || stat.EphemeralOwner != closing.SessionID() {
		t.Fatalf("exists: %v %+v %v", there, stat, err)
	}
	if _, err := watcher.Create("/closing/child", nil, 0, openToAll); !errors.Is(err, zk.ErrNoChildrenForEphemerals) {
		t.Errorf("child of an ephemeral: %v", err)
	}
	closing.Close()
	if e := servertest.Receive(t, "the ephemeral of a closed session", gone); e.Type != zk.EventNodeDeleted {
		t.Errorf("event %v", e)
	}

	p := servertest.NewProxy(t, address)
	lost := dialGozk(t, p.Address(), shortTimeout)
	must[string](t)(lost.Create("/lost", nil, zk.FlagEphemeral, openToAll))
	_, _, gone, err = watcher.ExistsW("/lost")
	if err != nil {
		t.Fatal(err)
	}
	p.Refuse(true)
	p.Cut()
	if e := servertest.Receive(t, "the ephemeral of a lost session", gone); e.Type != zk.EventNodeDeleted {
		t.Errorf("event %v", e)
	}
}

func TestGozkMulti(t *testing.T) {
	t.Parallel()
	c := dialGozk(t, servertest.Standalone(t).Address(), servertest.Timeout)
	results, err := c.Multi(
		&zk.CreateRequest{Path: "/m", Data: []byte("1"), Acl: openToAll},
		&zk.CreateRequest{Path: "/m/a", Acl: openToAll},
		&zk.SetDataRequest{Path: "/m", Data: []byte("2"), Version: 0},
		&zk.CheckVersionRequest{Path: "/m", Version: 1},
		&zk.DeleteRequest{Path: "/m/a", Version: -1},
	)
	if err != nil || len(results) != 5 || results[0].String != "/m" || results[2].Stat.Version != 1 {
		t.Fatalf("multi: %+v %v", results, err)
	}
	_, err = c.Multi(
		&zk.SetDataRequest{Path: "/m", Data: []byte("3"), Version: 1},
		&zk.CheckVersionRequest{Path: "/m", Version: 99},
		&zk.CreateRequest{Path: "/m/never", Acl: openToAll},
	)
	if err == nil {
		t.Error("a multi with a wrong version succeeded")
	}
	data, _, err := c.Get("/m")
	if err != nil || string(data) != "2" {
		t.Errorf("after a failed multi: %q %v", data, err)
	}
	if there, _, _ := c.Exists("/m/never"); there {
		t.Error("a failed multi left a node behind")
	}
}

func TestGozkACL(t *testing.T) {
	t.Parallel()
	address := servertest.Standalone(t).Address()
	owner, stranger := dialGozk(t, address, servertest.Timeout), dialGozk(t, address, servertest.Timeout)
	if err := owner.AddAuth("digest", []byte("ann:secret")); err != nil {
		t.Fatal(err)
	}
	must[string](t)(owner.Create("/own", []byte("x"), 0, zk.DigestACL(zk.PermAll, "ann", "secret")))
	must[string](t)(owner.Create("/mine", []byte("x"), 0, zk.AuthACL(zk.PermAll)))
	for _, path := range []string{"/own", "/mine"} {
		if _, _, err := stranger.Get(path); !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("a stranger reads %s: %v", path, err)
		}
		if _, err := stranger.Set(path, nil, -1); !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("a stranger writes %s: %v", path, err)
		}
		if _, _, err := owner.Get(path); err != nil {
			t.Errorf("the owner reads %s: %v", path, err)
		}
	}
	if _, err := owner.SetACL("/own", zk.WorldACL(zk.PermRead), 0); err != nil {
		t.Fatal(err)
	}
	acl, _, err := owner.GetACL("/own")
	if err != nil || len(acl) != 1 || acl[0].Scheme != "world" || acl[0].Perms != zk.PermRead {
		t.Errorf("acl %+v %v", acl, err)
	}
	if _, _, err := stranger.Get("/own"); err != nil {
		t.Errorf("a stranger reads what everybody may: %v", err)
	}
	if _, err := stranger.Create("/empty", nil, 0, nil); !errors.Is(err, zk.ErrInvalidACL) {
		t.Errorf("create with an empty acl: %v", err)
	}
}

func TestGozkTTLAndContainer(t *testing.T) {
	t.Parallel()
	setsWatches(t)
	c := dialGozk(t, servertest.Standalone(t, "znode.container.checkIntervalMs=100").Address(), servertest.Timeout)
	must[string](t)(c.CreateTTL("/brief", nil, zk.FlagTTL, openToAll, 300*time.Millisecond))
	must[string](t)(c.CreateContainer("/box", nil, zk.FlagContainer, openToAll))
	must[string](t)(c.Create("/box/last", nil, 0, openToAll))
	_, _, box, err := c.ExistsW("/box")
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Delete("/box/last", -1); err != nil {
		t.Fatal(err)
	}
	if e := servertest.Receive(t, "the deletion of an empty container", box); e.Type != zk.EventNodeDeleted {
		t.Errorf("event %v", e)
	}
	servertest.Eventually(t, "the TTL node is deleted", func() bool {
		there, _, err := c.Exists("/brief")
		return err == nil && !there
	})
}

// TestGozkLargeData: a request just below jute.maxbuffer is served, a longer one costs its connection and nobody else's.
func TestGozkLargeData(t *testing.T) {
	t.Parallel()
	address := servertest.Standalone(t).Address()
	c, other := dialGozk(t, address, servertest.Timeout), dialGozk(t, address, servertest.Timeout)
	large := bytes.Repeat([]byte("z"), 1<<20-200)
	must[string](t)(c.Create("/large", large, 0, openToAll))
	data, _, err := other.Get("/large")
	if err != nil || !bytes.Equal(data, large) {
		t.Errorf("read back %d bytes: %v", len(data), err)
	}
	if _, err := c.Set("/large", bytes.Repeat([]byte("z"), 1<<20), -1); err == nil {
		t.Error("a request beyond the limit succeeded")
	}
	c.await(t, zk.StateHasSession)
	if data, _, err = other.Get("/large"); err != nil || len(data) != len(large) {
		t.Errorf("after a request beyond the limit: %d bytes, %v", len(data), err)
	}
}

// TestGozkSessionSurvivesBrokenConnections breaks the connection many times under load: the session, its ephemeral and
// its password stay, and no acknowledged write is lost.
func TestGozkSessionSurvivesBrokenConnections(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	address := servertest.Standalone(t).Address()
	p := servertest.NewProxy(t, address)
	c := dialGozk(t, p.Address(), servertest.Timeout)
	session := c.SessionID()
	must[string](t)(c.Create("/eph", nil, zk.FlagEphemeral, openToAll))
	must[string](t)(c.Create("/n", nil, 0, openToAll))
	acknowledged := 0
	for round := range 3 {
		for range 20 {
			if _, err := c.Set("/n", []byte(strings.Repeat("x", round)), -1); err == nil {
				acknowledged++
			}
		}
		p.Cut()
		c.await(t, zk.StateHasSession)
	}
	if c.SessionID() != session {
		t.Errorf("session %#x became %#x", session, c.SessionID())
	}
	there, stat, err := c.Exists("/eph")
	if err != nil || !there || stat.EphemeralOwner != session {
		t.Errorf("the ephemeral after reconnects: %v %+v %v", there, stat, err)
	}
	_, stat, err = c.Get("/n")
	if err != nil || int(stat.Version) < acknowledged {
		t.Errorf("%d writes were acknowledged, the version is %d (%v)", acknowledged, stat.Version, err)
	}
	if p.Connections() < 4 {
		t.Errorf("the proxy let only %d connections through", p.Connections())
	}
}

// TestGozkLock: the lock recipe under contention lets one in at a time, and everybody in the end.
func TestGozkLock(t *testing.T) {
	t.Parallel()
	setsWatches(t)
	address := servertest.Standalone(t).Address()
	const clients, rounds = 6, 4
	inside := make(chan struct{}, clients)
	done := make(chan error, clients)
	for range clients {
		c := dialGozk(t, address, servertest.Timeout)
		go func() {
			lock := zk.NewLock(c.Conn, "/lock", openToAll)
			for range rounds {
				if err := lock.Lock(); err != nil {
					done <- err
					return
				}
				inside <- struct{}{}
				if len(inside) != 1 {
					done <- errors.New("two are inside at once")
					return
				}
				<-inside
				if err := lock.Unlock(); err != nil {
					done <- err
					return
				}
			}
			done <- nil
		}()
	}
	for range clients {
		if err := servertest.Receive(t, "a contender's end", done); err != nil {
			t.Error(err)
		}
	}
}
