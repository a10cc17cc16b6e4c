//go:build full

package recipes_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

const unreadable = client.PermAll &^ client.PermRead

func (f *fixture) allow(path string, perms client.Perm) {
	f.Helper()
	_, err := f.admin.SetACL(f.ctx, path, messages.WorldACL(perms), client.AnyVersion)
	f.ok(err)
}

// dialPolling connects a client whose recipes poll every two seconds. Its session may expire on a loaded machine.
func (f *fixture) dialPolling() *client.Conn {
	return f.ensemble.Dial(f.T, client.Options{Timeout: 2 * time.Second}).Conn
}

// dialIntercepted connects a client. After a call of arm, the nth multi from then on runs action before it is sent.
func (f *fixture) dialIntercepted() (c *clienttest.Client, arm func(n int32, action func())) {
	var countdown atomic.Int32
	var pending func()
	c = f.ensemble.Dial(f.T, client.Options{Timeout: time.Minute, BeforeWrite: func(op messages.OpCode) error {
		if op == messages.OpMulti && countdown.Add(-1) == 0 {
			pending()
		}
		return nil
	}})
	return c, func(n int32, action func()) {
		pending = action
		countdown.Store(n)
	}
}

func TestValueNoticesChangesOfItsACL(t *testing.T) {
	f := newFixture(t)
	f.create("/config", "1", client.Persistent)
	v, err := recipes.NewValue[int](f.ctx, f.dialPolling(), "/config")
	f.ok(err)
	f.allow("/config", unreadable)
	f.set("/config", "2")
	f.allow("/config", client.PermAll)
	firstMatch(f, v.Updates(f.ctx), func(s recipes.ValueState[int]) bool { return s.Value == 2 && !s.Stale })
	f.allow("/config", unreadable)
	firstMatch(f, v.Updates(f.ctx), func(s recipes.ValueState[int]) bool { return s.Stale && errors.Is(s.Err, client.ErrNoAuth) })
}

func TestCacheNoticesChangesOfACLs(t *testing.T) {
	f := newFixture(t)
	for _, path := range []string{"/c/changed", "/c/deleted", "/c/hidden", "/c/revealed/child"} {
		f.create(path, "1", client.Persistent)
	}
	f.allow("/c/revealed", unreadable)
	c, err := recipes.NewCache(f.ctx, f.dialPolling(), "/c")
	f.ok(err)
	for _, path := range []string{"/c/changed", "/c/deleted", "/c/hidden"} {
		f.allow(path, unreadable)
	}
	f.set("/c/changed", "2")
	f.ok(f.admin.Delete(f.ctx, "/c/deleted", client.AnyVersion))
	f.allow("/c/changed", client.PermAll)
	f.allow("/c/revealed", client.PermAll)
	f.eventually("the cache has caught up", func() bool {
		nodes := c.Children("/c")
		return len(nodes) == 2 && string(nodes[0].Data) == "2" && len(c.Children("/c/revealed")) == 1
	})
	f.allow("/c", unreadable)
	f.eventually("the cache reports its unreadable root", func() bool { return c.Stale() && errors.Is(c.Err(), client.ErrNoAuth) })
	if nodes := c.Children("/c"); len(nodes) != 2 {
		t.Fatalf("the stale cache has %v", nodes)
	}
}

func TestUnreportedDeletionsAreNoticed(t *testing.T) {
	f := newFixture(t)
	conn := f.dialPolling()
	_, err := recipes.Register(f.ctx, conn, "/registered", nil)
	f.ok(err)
	h, err := recipes.NewMutex(conn, lockPath).Lock(f.ctx)
	for errors.Is(err, client.ErrSessionExpired) {
		h, err = recipes.NewMutex(conn, lockPath).Lock(f.ctx)
	}
	f.ok(err)
	for _, path := range []string{"/registered", h.Path()} { // the nodes are missing if the session has expired
		_, _ = f.admin.SetACL(f.ctx, path, messages.WorldACL(unreadable), client.AnyVersion)
		f.ok(f.admin.DeleteGuaranteed(f.ctx, path))
	}
	f.eventually("the hold has ended", func() bool { return h.Context().Err() != nil })
	f.until("/registered", func(_ string, stat client.Stat) bool { return stat.Czxid != 0 })
}

func TestRefusedReleaseIsRetried(t *testing.T) {
	f := newFixture(t)
	h := f.hold(f.mutex().Lock)
	q := recipes.NewQueue(f.dial().Conn, "/q")
	f.put(q, "a")
	for path, release := range map[string]func(context.Context) error{lockPath: h.Release, "/q-locks": f.take(q, "a").Release} {
		f.allow(path, client.PermAll&^client.PermDelete)
		f.fails(release(f.ctx), client.ErrNoAuth)
		f.allow(path, client.PermAll)
	}
	f.hold(f.mutex().Lock)
	f.consume(q, "a")
}

func TestACLAppliesOnlyToTheOwnNodesOfARecipe(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		acl := messages.WorldACL(client.PermAll &^ client.PermAdmin)
		opts = append(opts, recipes.WithACL(acl...))
		conn := f.dial().Conn
		ok := func(_ any, err error) { f.Helper(); f.ok(err) }
		ok(recipes.NewMutex(conn, "/all/a/own", opts...).Lock(f.ctx))
		ok(recipes.NewRWMutex(conn, "/all/b/own", opts...).RLock(f.ctx))
		ok(recipes.NewElection(conn, "/all/c/own", opts...).Campaign(f.ctx))
		ok(recipes.NewSemaphore(conn, "/all/d/own", 1, opts...).Acquire(f.ctx))
		ok(recipes.NewCounter(conn, "/all/e/own", opts...).Add(f.ctx, 1))
		ok(recipes.NewGroup(conn, "/all/f/own", opts...).Join(f.ctx, "ann", nil))
		ok(recipes.Register(f.ctx, conn, "/all/g/own", nil, opts...))
		ok(recipes.RegisterInstance(f.ctx, conn, "/all/h", recipes.Instance{Name: "web", ID: "own"}, opts...))
		f.ok(recipes.NewBarrier(conn, "/all/i/own", opts...).Set(f.ctx))
		f.ok(recipes.NewDoubleBarrier(conn, "/all/j/own", 1, opts...).Enter(f.ctx))
		q := recipes.NewQueue(conn, "/all/k/own", append(opts, recipes.WithLockPath("/all/l/own"))...)
		f.put(q, "a")
		f.take(q, "a")
		for paths := []string{"/all"}; len(paths) > 0; paths = paths[1:] {
			got, _, err := f.admin.ACL(f.ctx, paths[0])
			if !errors.Is(err, client.ErrNoNode) && slices.Equal(got, acl) != strings.Contains(paths[0], "/own") { // empty containers vanish
				f.Errorf("%s has the ACL %v (%v)", paths[0], got, err)
			}
			for _, name := range f.children(paths[0]) {
				paths = append(paths, paths[0]+"/"+name)
			}
		}
	})
}

func TestReadOnlyACLBlocksNoOtherProgram(t *testing.T) {
	f := newFixture(t)
	readOnly := recipes.WithACL(messages.WorldACL(client.PermRead)...)
	for _, path := range []string{"/services/web/1", "/services/web/2", "/services/db/1"} {
		_, err := recipes.Register(f.ctx, f.dial().Conn, path, nil, readOnly)
		f.ok(err)
	}
	f.refused(f.mutex(readOnly).Lock, client.ErrNoAuth)
	f.hold(f.mutex().Lock)
}

// logBuffer is a log that a test can read while the client writes to it.
type logBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *logBuffer) count(text string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Count(b.text.String(), text)
}

func TestUnusedOptionsAreReportedOnce(t *testing.T) {
	f := newFixture(t)
	var log logBuffer
	conn := f.ensemble.Dial(t, client.Options{Timeout: time.Minute, Logger: slog.New(slog.NewTextHandler(&log, nil))}).Conn
	ok := func(_ any, err error) { f.Helper(); f.ok(err) }
	for range 2 {
		recipes.NewMutex(conn, "/a", recipes.WithID("ann"), recipes.WithKazooLayout(), recipes.WithLockPath("/b"))
		recipes.NewCounter(conn, "/a", recipes.WithSharedCount(), recipes.WithSimpleQueue())
		ok(recipes.NewGroup(conn, "/g", recipes.WithID("ann")).Join(f.ctx, "bob", nil))
		ok(recipes.NewCache(f.ctx, conn, "/a", recipes.WithDecoder(nil)))
		ok(recipes.NewService(f.ctx, conn, "/", "a", recipes.WithKazooLayout()))
		ok(recipes.NewDubboProviders(f.ctx, conn, "/dubbo", "a", recipes.WithSharedCount()))
	}
	want := []string{"WithLockPath recipe=Mutex", "WithSimpleQueue recipe=Counter", "WithID recipe=Group", "WithDecoder recipe=Cache",
		"WithKazooLayout recipe=Service", "WithSharedCount recipe=Service"}
	for _, warning := range want {
		if n := log.count(warning); n != 1 {
			t.Errorf("%q was logged %d times", warning, n)
		}
	}
	if n := log.count("has no effect"); n != len(want) {
		t.Errorf("%d warnings, want %d", n, len(want))
	}
}
