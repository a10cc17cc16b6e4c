//go:build full

package recipes_test

import (
	"context"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

const registered = "/app/workers/a"

func (f *fixture) register(c *clienttest.Client, data string) *recipes.Registration {
	f.Helper()
	r, err := recipes.Register(f.ctx, c.Conn, registered, []byte(data))
	f.ok(err)
	return r
}

func (f *fixture) untilRegistered(c *clienttest.Client, want string) {
	f.Helper()
	id := f.sessionID(c)
	f.until(registered, func(data string, stat client.Stat) bool { return data == want && stat.EphemeralOwner == id })
}

func TestRegistrationSurvivesDeletionAndExpiry(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	ctx, cancel := context.WithCancel(f.ctx)
	r, err := recipes.Register(ctx, c.Conn, registered, []byte("one"))
	f.ok(err)
	cancel()
	f.wantData(registered, "one")
	f.ok(r.Set(f.ctx, []byte("two")))
	f.wantData(registered, "two")

	_, err = f.admin.Multi(f.ctx, client.DeleteOp(registered, -1), client.DeleteOp("/app/workers", -1))
	f.ok(err)
	f.untilRegistered(c, "two")
	c.Expire()
	f.untilRegistered(c, "two")
	f.ok(r.Err())

	f.ok(r.Close(f.ctx))
	f.ok(r.Close(f.ctx))
	if names := f.children("/app/workers"); len(names) != 0 {
		t.Fatalf("Close left %v", names)
	}
	f.fails(r.Err(), recipes.ErrUnregistered)
	f.fails(r.Set(f.ctx, nil), recipes.ErrUnregistered)
}

func TestRegistrationReplacesTheNodeOfItsFormerSession(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	f.register(c, "one")
	former := f.session(c)
	id, password := former.Session()
	former.Abandon() // the server keeps the session and its node
	f.untilRegistered(c, "one")
	_, before := f.get(registered)

	twin, err := client.Connect(f.ctx, client.Options{Servers: f.ensemble.Servers(), Session: id, Password: password})
	f.ok(err)
	f.ok(twin.CloseSession(f.ctx))
	if _, after := f.get(registered); after != before {
		t.Fatalf("the end of the former session changed the node from %+v to %+v", before, after)
	}
}

func TestRegistrationReplacesACrashedPredecessor(t *testing.T) {
	f := newFixture(t)
	predecessor, c := f.dial(), f.dial()
	f.register(predecessor, "old")
	predecessor.Partition()
	f.register(c, "new")
	_, before := f.get(registered)
	f.fails(f.admin.Delete(f.ctx, registered, 0), client.ErrBadVersion) // like a delayed delete by the predecessor
	predecessor.Expire()
	if data, after := f.get(registered); data != "new" || after != before {
		t.Fatalf("the predecessor's expiry changed the node to %q, %+v", data, after)
	}
}

func TestReplacedRegistrationWaitsAndLeavesItsSuccessorAlone(t *testing.T) {
	f := newFixture(t)
	var writes atomic.Int32
	a := f.ensemble.Dial(t, client.Options{Timeout: time.Minute, BeforeWrite: func(messages.OpCode) error {
		writes.Add(1)
		return nil
	}})
	b := f.dial()
	first := f.register(a, "a")
	second := f.register(b, "b")
	before := writes.Load()
	f.fails(first.Set(f.ctx, []byte("a1")), recipes.ErrReplaced)
	a.Expire()
	f.fails(first.Set(f.ctx, []byte("a2")), recipes.ErrReplaced)
	if n := writes.Load() - before; n != 0 {
		t.Fatalf("the replaced registration sent %d writes", n)
	}
	f.ok(second.Close(f.ctx))
	f.untilRegistered(a, "a2")

	f.register(a, "same session")
	f.ok(first.Close(f.ctx))
	f.wantData(registered, "same session")
}

func TestRegistrationResolvesLostReplies(t *testing.T) {
	f := newFixture(t)
	f.create("/app/workers", "", client.Persistent)
	c := f.dial()
	c.DropNextReply(messages.OpMulti)
	r := f.register(c, "one")
	c.DropNextReply(messages.OpSetData)
	f.ok(r.Set(f.ctx, []byte("two")))
	f.wantData(registered, "two")
	c.DropNextReply(messages.OpDelete)
	f.ok(r.Close(f.ctx))
	if _, stat := f.get("/app/workers"); stat.Cversion != 2 {
		t.Fatalf("%d creations and deletions, want one of each", stat.Cversion)
	}
}

func TestRegistrationAppliesAnUpdateAfterADisconnect(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	r := f.register(c, "old")
	c.Partition()
	ctx, cancel := context.WithCancel(f.ctx)
	cancel()
	f.fails(r.Set(ctx, []byte("new")), context.Canceled)
	c.Heal()
	f.untilRegistered(c, "new")
}

func TestRegistrationKeepsItsDataWhenAnUpdateIsRefused(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	r := f.register(c, "small")
	f.fails(r.Set(f.ctx, make([]byte, 2<<20)), client.ErrTooLarge)
	f.ok(f.admin.Delete(f.ctx, registered, -1))
	f.untilRegistered(c, "small")
}

func TestRegistrationEndsWhenItCannotContinue(t *testing.T) {
	f := newFixture(t)
	f.create("/app/workers", "", client.Persistent)
	c := f.dial()
	r := f.register(c, "")
	other, err := recipes.Register(f.ctx, c.Conn, "/other", nil)
	f.ok(err)
	_, err = f.admin.SetACL(f.ctx, "/app/workers", messages.WorldACL(client.PermAll&^client.PermCreate), -1)
	f.ok(err)
	f.ok(f.admin.Delete(f.ctx, registered, -1))
	<-r.Done()
	f.fails(r.Err(), client.ErrNoAuth)

	f.ok(c.Conn.Close())
	<-other.Done()
	f.fails(other.Err(), client.ErrClosed)
}

func TestRegisterRefusesPersistentNodesAndInvalidPaths(t *testing.T) {
	f := newFixture(t)
	conn := f.dial().Conn
	f.create("/config", "precious", client.Persistent)
	_, err := recipes.Register(f.ctx, conn, "/config", nil)
	f.fails(err, client.ErrNodeExists)
	f.wantData("/config", "precious")
	for _, path := range []string{"", "/", "relative", "/a/", "/a//b"} {
		_, err := recipes.Register(f.ctx, conn, path, nil)
		f.fails(err, client.ErrBadArguments)
	}
}

func TestInvalidNamesAreExplained(t *testing.T) {
	f := newFixture(t)
	conn := f.dial().Conn
	for name, want := range map[string]string{"": "must not be empty", "a/b": "must not contain a slash", "..": `must not be "."`} {
		errs := make([]error, 5)
		_, errs[0] = recipes.NewGroup(conn, "/g").Join(f.ctx, name, nil)
		_, errs[1] = recipes.RegisterInstance(f.ctx, conn, "/s", recipes.Instance{Name: name, ID: "1"})
		_, errs[2] = recipes.RegisterInstance(f.ctx, conn, "/s", recipes.Instance{Name: "api", ID: name})
		_, errs[3] = recipes.NewService(f.ctx, conn, "/s", name)
		_, errs[4] = recipes.NewDubboProviders(f.ctx, conn, "/dubbo", name)
		for i, err := range errs {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("call %d with %q: got %v, want %q", i, name, err, want)
			}
		}
	}
}

func TestGroupReportsJoinsAndDeaths(t *testing.T) {
	f := newFixture(t)
	a, b := f.dial(), f.dial()
	group := recipes.NewGroup(a.Conn, "/team")
	var steps int
	for members, err := range group.Observe(f.ctx) {
		f.ok(err)
		if steps++; len(members) != (steps+1)%2 {
			t.Fatalf("list %d is %v", steps, members)
		}
		if steps == 1 {
			_, err := recipes.NewGroup(b.Conn, "/team").Join(f.ctx, "b", []byte("data"))
			f.ok(err)
			continue
		}
		if steps == 3 {
			break
		}
		if members[0].ID != "b" || string(members[0].Data) != "data" {
			t.Fatalf("got %+v", members[0])
		}
		f.wantData("/team/b", "data")
		b.Partition()
		b.Expire()
	}
}

func TestGroupUsesKazoosParties(t *testing.T) {
	f := newFixture(t)
	group := recipes.NewGroup(f.dial().Conn, "/party", recipes.WithKazooLayout())
	if _, err := group.Join(f.ctx, "go", []byte("data")); err == nil {
		t.Fatal("Join accepted data that the layout cannot store")
	}
	_, err := group.Join(f.ctx, "go", nil)
	f.ok(err)
	name := f.children("/party")[0]
	if !regexp.MustCompile(`^[0-9a-f]{32}__party__$`).MatchString(name) {
		t.Fatalf("the node is named %q", name)
	}
	f.wantData("/party/"+name, "go")
	f.create("/party/"+strings.Repeat("a", 32)+"-shallow-1", "", client.Ephemeral)
	f.create("/party/unrelated", "", client.Ephemeral)
	members, err := group.Members(f.ctx)
	if err != nil || len(members) != 2 || members[0].ID != "go" || members[1].ID != "shallow-1" {
		t.Fatalf("got %v, %v", members, err)
	}
}
