//go:build full

package recipes_test

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

// watchTree starts a Cache. The returned function checks its next events.
func watchTree(f *mirrorFixture, path string) (*recipes.Cache, func(events ...string)) {
	f.t.Helper()
	c, err := recipes.NewCache(f.ctx, f.reader.Conn, path)
	f.check(err)
	f.t.Cleanup(c.Close)
	next, stop := iter.Pull2(c.Events(f.ctx))
	f.t.Cleanup(stop)
	return c, func(events ...string) {
		f.t.Helper()
		for _, want := range events {
			e, err, _ := next()
			f.check(err)
			if got := strings.TrimSpace(fmt.Sprintf("%v %s %s %s", e.Type, e.Node.Path, e.Node.Data, e.Old.Data)); got != want {
				f.t.Fatalf("got %q, want %q", got, want)
			}
		}
	}
}

func TestCacheLoadsAndFollowsASubtreeWithinTheChroot(t *testing.T) {
	f := newMirrorFixture(t, client.Options{Chroot: "/app"})
	f.write(opCreate("/app", ""), opCreate("/apple", ""), opCreate("/app/b", "2"), opCreate("/app/a", "1"), opCreate("/app/a/x", "3"))
	c, expect := watchTree(f, "/")
	if children := c.Children("/"); len(children) != 2 || children[0].Path != "/a" || string(children[1].Data) != "2" || c.Stale() {
		t.Fatalf("the children are %v, and stale is %v", children, c.Stale())
	}
	expect("NodeAdded /", "NodeAdded /a 1", "NodeAdded /a/x 3", "NodeAdded /b 2", "CacheLoaded")
	f.write(opSet("/app/a/x", "4"))
	expect("NodeUpdated /a/x 4 3")
	f.write(opDelete("/app/a/x"), opDelete("/app/a"))
	expect("NodeRemoved /a/x 4", "NodeRemoved /a 1")
	if n, ok := c.Get("/a"); ok || len(c.Children("/")) != 1 {
		t.Fatalf("the deleted node is still cached: %v", n)
	}
}

func TestCacheWaitsForAMissingRoot(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	_, expect := watchTree(f, "/a/b")
	expect("CacheLoaded")
	for range 2 {
		f.write(opCreate("/a", ""), opCreate("/a/b", ""), opCreate("/a/b/c", ""))
		expect("NodeAdded /a/b", "NodeAdded /a/b/c")
		f.write(opDelete("/a/b/c"), opDelete("/a/b"), opDelete("/a"))
		expect("NodeRemoved /a/b/c", "NodeRemoved /a/b")
	}
}

func TestCacheReportsTheDifferencesAfterAGap(t *testing.T) {
	for _, expire := range []bool{false, true} {
		t.Run(fmt.Sprint("expire=", expire), func(t *testing.T) {
			f := newMirrorFixture(t, client.Options{})
			f.write(opCreate("/t", ""), opCreate("/t/gone", ""), opCreate("/t/same", ""), opCreate("/t/set", "1"))
			c, expect := watchTree(f, "/t")
			expect("NodeAdded /t", "NodeAdded /t/gone", "NodeAdded /t/same", "NodeAdded /t/set 1", "CacheLoaded")
			f.disconnect()
			expect("CacheStale")
			if expire {
				f.reader.Expire()
			}
			f.write(opDelete("/t/gone"), opSet("/t/set", "2"), opCreate("/t/new", ""))
			if _, ok := c.Get("/t/gone"); !ok || !c.Stale() {
				t.Fatal("a disconnected cache must keep its nodes and be stale")
			}
			f.reader.Heal()
			expect("NodeRemoved /t/gone", "NodeAdded /t/new", "NodeUpdated /t/set 2 1", "CacheResynced")
			f.write(opDelete("/t/same"))
			expect("NodeRemoved /t/same")
		})
	}
}

func TestCacheSeesARecreatedNodeAsNew(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	f.write(opCreate("/t", "x"))
	_, expect := watchTree(f, "/t")
	expect("NodeAdded /t x", "CacheLoaded")
	f.write(opDelete("/t"), opCreate("/t", "x"))
	expect("NodeRemoved /t x", "NodeAdded /t x")
	f.disconnect()
	expect("CacheStale")
	f.write(opDelete("/t"), opCreate("/t", "x"))
	f.reader.Heal()
	expect("NodeRemoved /t x", "NodeAdded /t x", "CacheResynced")
}

func TestCacheOmitsNodesThatItMayNotRead(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	secret := client.CreateOptions{ACL: messages.WorldACL(client.PermAll &^ client.PermRead)}
	f.write(opCreate("/t", ""), client.CreateOp("/t/secret", nil, secret), opCreate("/t/secret/a", ""))
	_, expect := watchTree(f, "/t")
	expect("NodeAdded /t", "CacheLoaded")
	f.write(opCreate("/t/secret/b", ""), opCreate("/t/z", ""))
	expect("NodeAdded /t/z")
	if _, err := recipes.NewCache(f.ctx, f.reader.Conn, "/t/secret"); !errors.Is(err, client.ErrNoAuth) {
		t.Fatalf("an unreadable root gives %v", err)
	}
}

func TestCacheIsCompleteWhenItsLoadIsInterrupted(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	ops := []client.Op{opCreate("/t", "")}
	for i := range 500 {
		ops = append(ops, opCreate(fmt.Sprint("/t/", i), ""))
	}
	f.write(ops...)
	dropped := f.reader.DropNextReply(messages.OpGetChildren)
	c, _ := watchTree(f, "/t")
	<-dropped
	if n := len(c.Children("/t")); n != 500 {
		t.Fatalf("the loaded cache has %d of 500 children", n)
	}
}

func TestSlowCacheConsumerDelaysNoOtherAndGetsTheNetDifference(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	f.write(opCreate("/t", "0"))
	c, expect := watchTree(f, "/t")
	expect("NodeAdded /t 0", "CacheLoaded")
	steps := []client.Op{opSet("/t", "1"), opCreate("/t/brief", ""), opDelete("/t/brief"), opSet("/t", "2")}
	for e, err := range c.Events(f.ctx) {
		f.check(err)
		if len(steps) == 0 {
			break
		}
		if e.Type != recipes.CacheLoaded {
			f.write(steps[0])
			steps = steps[1:]
		}
	}
	expect("NodeUpdated /t 2 0")
	f.write(opDelete("/t"))
	expect("NodeRemoved /t 2")
}

func TestClosedCacheRemovesItsWatchAndEndsItsIterators(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	c, _ := watchTree(f, "/t")
	var last error
	for _, last = range c.Events(f.ctx) {
		c.Close()
	}
	if !errors.Is(last, client.ErrClosed) || !errors.Is(c.Err(), client.ErrClosed) || !c.Stale() {
		t.Fatalf("the iterator ended with %v, the cache with %v, and stale is %v", last, c.Err(), c.Stale())
	}
	session, err := f.reader.Conn.Session(f.ctx)
	for err == nil {
		err = session.CheckWatches(f.ctx, "/t", messages.WatcherAny)
	}
	if !errors.Is(err, client.ErrNoWatcher) {
		t.Fatal(err)
	}
}

// Nodes come and go during the first load and during each resynchronization, including between the listing of a node and its read.
func TestCacheEventsConvergeUnderChurnAndDisconnects(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	session, err := f.reader.Conn.Session(f.ctx)
	f.check(err)
	want := map[string]string{}
	churned := make(chan error, 1)
	go func() { churned <- churnTree(f, session, want) }()
	c, _ := watchTree(f, "/t")

	got, loaded := map[string]string{}, 0
	for e, err := range c.Events(f.ctx) {
		f.check(err)
		path := e.Node.Path
		_, known := got[path]
		_, hasParent := got[messages.ParentPath(path)]
		switch e.Type {
		case recipes.NodeAdded, recipes.NodeUpdated:
			if known != (e.Type == recipes.NodeUpdated) || got[path] != string(e.Old.Data) || !hasParent && path != "/t" {
				t.Fatalf("%+v does not apply to %v", e, got)
			}
			got[path] = string(e.Node.Data)
		case recipes.NodeRemoved:
			if !known || !hasParent && path != "/t" {
				t.Fatalf("%+v does not apply to %v", e, got)
			}
			delete(got, path)
		case recipes.CacheLoaded:
			loaded++
		}
		if _, done := got["/t/end"]; done && churned != nil {
			f.check(<-churned)
			churned = nil
		}
		if churned == nil && loaded > 0 && maps.Equal(got, want) {
			break
		}
	}
	if loaded != 1 {
		t.Fatalf("CacheLoaded was reported %d times", loaded)
	}
}

// churnTree changes the subtree /t at random, records its contents in nodes, and finally creates /t/end.
func churnTree(f *mirrorFixture, reader *client.Client, nodes map[string]string) error {
	random := rand.New(rand.NewPCG(5, 6))
	for i := range 400 {
		var ops []client.Op
		for range 8 {
			path := "/t"
			for range random.IntN(4) {
				path += fmt.Sprint("/", random.IntN(2))
			}
			_, exists := nodes[path]
			_, hasParent := nodes[messages.ParentPath(path)]
			_, left := nodes[path+"/0"]
			_, right := nodes[path+"/1"]
			switch data := fmt.Sprint(i); {
			case exists && !left && !right && i < 399:
				ops = append(ops, opDelete(path))
				delete(nodes, path)
			case exists:
				ops, nodes[path] = append(ops, opSet(path, data)), data
			case hasParent || path == "/t":
				ops, nodes[path] = append(ops, opCreate(path, data)), data
			}
		}
		if _, err := f.writer.Multi(f.ctx, ops...); err != nil {
			return err
		}
		if i%150 == 100 {
			reader.DropConnection()
		}
	}
	ops := []client.Op{opCreate("/t", ""), opCreate("/t/end", "")}
	if _, exists := nodes["/t"]; exists {
		ops[0] = opSet("/t", "")
	}
	nodes["/t"], nodes["/t/end"] = "", ""
	_, err := f.writer.Multi(f.ctx, ops...)
	return err
}
