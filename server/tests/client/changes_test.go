//go:build full

package client_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// watchFixture is a server with one client that watches and one that writes.
type watchFixture struct {
	t        *testing.T
	ctx      context.Context
	ensemble *clienttest.Ensemble
	watcher  *clienttest.Client
	session  *client.Client // the watcher's first session
	writer   *client.Client
}

func newWatchFixture(t *testing.T, o client.Options, config ...clienttest.Option) *watchFixture {
	t.Helper()
	t.Parallel()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	t.Cleanup(cancel)
	f := &watchFixture{t: t, ctx: ctx, ensemble: clienttest.Start(t, 1, config...)}
	o.Timeout = time.Minute
	f.watcher = f.ensemble.Dial(t, o)
	var err error
	f.session, err = f.watcher.Conn.Session(ctx)
	f.check(err)
	f.writer, err = f.ensemble.Dial(t, client.Options{Timeout: time.Minute}).Conn.Session(ctx)
	f.check(err)
	return f
}

func (f *watchFixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *watchFixture) create(path string) {
	f.t.Helper()
	_, err := f.writer.Create(f.ctx, path, nil, client.Persistent)
	f.check(err)
}

func (f *watchFixture) set(path string) {
	f.t.Helper()
	_, err := f.writer.Set(f.ctx, path, []byte("x"), client.AnyVersion)
	f.check(err)
}

func (f *watchFixture) delete(path string) {
	f.t.Helper()
	f.check(f.writer.Delete(f.ctx, path, client.AnyVersion))
}

// awaitServerWatch polls until the server has a watch of the watcher on path, or has none.
func (f *watchFixture) awaitServerWatch(path string, want bool) {
	f.t.Helper()
	for {
		err := f.session.CheckWatches(f.ctx, path, messages.WatcherAny)
		if !errors.Is(err, client.ErrNoWatcher) {
			f.check(err)
		}
		if (err == nil) == want {
			return
		}
	}
}

// changeReader reads a watch one change at a time.
type changeReader struct {
	t    *testing.T
	next func() (client.Change, error, bool)
	stop func()
}

// start starts a watch and consumes its first Resync.
func (f *watchFixture) start(changes iter.Seq2[client.Change, error]) *changeReader {
	f.t.Helper()
	r := &changeReader{t: f.t}
	r.next, r.stop = iter.Pull2(changes)
	f.t.Cleanup(r.stop)
	if change, err, _ := r.next(); err != nil || change.Type != client.Resync {
		f.t.Fatalf("the first change is %v (error %v), want Resync", change, err)
	}
	return r
}

func (r *changeReader) expect(changes ...string) {
	r.t.Helper()
	for _, want := range changes {
		change, err, _ := r.next()
		if got := fmt.Sprint(change.Type, " ", change.Path); err != nil || got != want {
			r.t.Fatalf("got %s (error %v), want %s", got, err, want)
		}
	}
}

func (r *changeReader) expectEnd(want error) {
	r.t.Helper()
	if change, err, _ := r.next(); !errors.Is(err, want) {
		r.t.Fatalf("got %v (error %v), want the error %v", change, err, want)
	}
	if change, err, more := r.next(); more {
		r.t.Fatalf("got %v (error %v) after the error", change, err)
	}
}

func TestWatchReportsTheSelectedChangesWithinTheChroot(t *testing.T) {
	f := newWatchFixture(t, client.Options{Chroot: "/app"})
	node := f.start(f.session.Watch(f.ctx, "/a", client.WatchOptions{}))
	children := f.start(f.session.Watch(f.ctx, "/a", client.WatchOptions{Children: true}))
	tree := f.start(f.session.Watch(f.ctx, "/", client.WatchOptions{Recursive: true}))
	both := f.start(f.session.Watch(f.ctx, "/a", client.WatchOptions{Children: true, Recursive: true}))
	for _, path := range []string{"/app", "/apple", "/app/a", "/app/a/b"} {
		f.create(path)
	}
	f.set("/app/a/b")
	f.set("/app/a")
	f.delete("/app/a/b")
	f.delete("/app/a")
	node.expect("Created /a", "DataChanged /a", "Deleted /a")
	children.expect("Created /a", "ChildrenChanged /a", "DataChanged /a", "ChildrenChanged /a", "Deleted /a")
	tree.expect("Created /", "Created /a", "Created /a/b", "DataChanged /a/b", "DataChanged /a", "Deleted /a/b", "Deleted /a")
	both.expect("Created /a", "Created /a/b", "ChildrenChanged /a", "DataChanged /a/b", "DataChanged /a", "Deleted /a/b",
		"ChildrenChanged /a", "Deleted /a")
}

func TestWatchThatIsNotReadDelaysNoOtherAndGetsResync(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	f.create("/a")
	idle := f.start(f.session.Watch(f.ctx, "/a", client.WatchOptions{}))
	busy := f.start(f.session.Watch(f.ctx, "/a", client.WatchOptions{}))
	var sets []client.Op
	for range 100 {
		sets = append(sets, client.SetOp("/a", nil, client.AnyVersion))
	}
	for range 11 {
		_, err := f.writer.Multi(f.ctx, sets...)
		f.check(err)
		for range sets {
			busy.expect("DataChanged /a")
		}
	}
	idle.expect("Resync /a")
	f.delete("/a")
	idle.expect("Deleted /a")
}

func TestWatchLoopMayCallTheClient(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	f.create("/a")
	for _, err := range f.session.Watch(f.ctx, "/a", client.WatchOptions{}) {
		f.check(err)
		stat, err := f.session.Set(f.ctx, "/a", nil, client.AnyVersion)
		f.check(err)
		if stat.Version == 20 {
			break
		}
	}
	f.awaitServerWatch("/a", false)
}

func TestCanceledWatchIsRemovedWhileItsLoopIsBlocked(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	ctx, cancel := context.WithCancel(f.ctx)
	r := f.start(f.session.Watch(ctx, "/a", client.WatchOptions{Recursive: true}))
	f.awaitServerWatch("/a", true)
	cancel()
	f.awaitServerWatch("/a", false)
	r.expectEnd(context.Canceled)
}

func TestWatchReportsAGap(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	r := f.start(f.session.Watch(f.ctx, "/a", client.WatchOptions{}))
	f.watcher.Partition()
	f.session.DropConnection()
	r.expect("Disconnected /a")
	f.create("/a")
	f.watcher.Heal()
	r.expect("Resync /a")
	f.set("/a")
	r.expect("DataChanged /a")
}

func TestWatchIsSetAgainIfItsReplyIsLost(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	dropped := f.watcher.DropNextReply(messages.OpAddWatch)
	r := f.start(f.session.Watch(f.ctx, "/a", client.WatchOptions{}))
	<-dropped
	f.create("/a")
	r.expect("Created /a")
	dropped = f.watcher.DropNextReply(messages.OpRemoveWatches)
	r.stop()
	<-dropped
	f.awaitServerWatch("/a", false)
}

func TestWatchOfConnContinuesOnTheNextSession(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	ofSession := f.start(f.session.Watch(f.ctx, "/a", client.WatchOptions{}))
	ofConn := f.start(f.watcher.Conn.Watch(f.ctx, "/a", client.WatchOptions{}))
	f.watcher.Expire()
	ofSession.expect("Disconnected /a")
	ofSession.expectEnd(client.ErrSessionExpired)
	ofConn.expect("Disconnected /a", "Resync /a")
	f.create("/a")
	ofConn.expect("Created /a")
}

func TestWatchEndsWhenTheClientIsClosed(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	ofSession := f.start(f.session.Watch(f.ctx, "/a", client.WatchOptions{}))
	ofConn := f.start(f.watcher.Conn.Watch(f.ctx, "/a", client.WatchOptions{}))
	f.check(f.watcher.Conn.Close())
	ofSession.expectEnd(client.ErrClosed)
	ofConn.expectEnd(client.ErrClosed)
	late := &changeReader{t: t}
	late.next, late.stop = iter.Pull2(f.watcher.Conn.Watch(f.ctx, "/a", client.WatchOptions{}))
	late.expectEnd(client.ErrClosed)
}

func TestWatchEndsIfItCannotBeSet(t *testing.T) {
	f := newWatchFixture(t, client.Options{}, clienttest.WithConfig("maxWatchesPerConnection", "1"))
	first := f.start(f.watcher.Conn.Watch(f.ctx, "/a", client.WatchOptions{}))
	for _, path := range []string{"relative", "/a/", "/one-too-many"} {
		r := &changeReader{t: t}
		r.next, r.stop = iter.Pull2(f.watcher.Conn.Watch(f.ctx, path, client.WatchOptions{}))
		r.expectEnd(client.ErrBadArguments)
	}
	f.create("/a")
	first.expect("Created /a")
}

func TestWatchesWithMoreThanOneMiBOfPathsAreRenewed(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	readers := map[string]*changeReader{}
	for i := range 150 {
		path := fmt.Sprintf("/%d-%s", i, strings.Repeat("x", 10_000))
		readers[path] = f.start(f.session.Watch(f.ctx, path, client.WatchOptions{Recursive: i%2 == 0}))
	}
	f.session.DropConnection()
	for path, r := range readers {
		r.expect("Disconnected "+path, "Resync "+path)
		f.create(path)
		r.expect("Created " + path)
	}
}

func TestWaitDeletedWakesOnlyForItsNodeAndLeavesNoWatch(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	f.check(f.session.WaitDeleted(f.ctx, "/missing"))
	f.awaitServerWatch("/missing", false)

	f.create("/a")
	f.create("/b")
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	a := inBackground(func() error { return f.session.WaitDeleted(ctx, "/a") })
	b := inBackground(func() error { return f.session.WaitDeleted(ctx, "/b") })
	f.awaitServerWatch("/a", true)
	f.awaitServerWatch("/b", true)
	f.set("/b")
	f.session.DropConnection()
	f.delete("/a")
	mustSucceed(t, servertest.Receive(t, "WaitDeleted returns", a))
	f.awaitServerWatch("/a", false)
	cancel()
	mustFailWith(t, servertest.Receive(t, "WaitDeleted returns", b), context.Canceled)
	f.awaitServerWatch("/b", false)
}

func TestWaitDeletedFailsInsteadOfWaitingForever(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	_, err := f.writer.CreateWith(f.ctx, "/secret", nil, client.CreateOptions{ACL: messages.WorldACL(client.PermWrite)})
	f.check(err)
	if err := f.session.WaitDeleted(f.ctx, "/secret"); !errors.Is(err, client.ErrNoAuth) {
		t.Fatalf("got %v for an unreadable node", err)
	}
	f.create("/a")
	done := inBackground(func() error { return f.session.WaitDeleted(f.ctx, "/a") })
	f.awaitServerWatch("/a", true)
	f.watcher.Expire()
	mustFailWith(t, servertest.Receive(t, "WaitDeleted returns", done), client.ErrSessionExpired)
}

// Each goroutine writes to a child of its own, so it knows which changes it must receive while the others start and stop their watches.
func TestConcurrentWatchesOnOnePathMissNoChange(t *testing.T) {
	f := newWatchFixture(t, client.Options{})
	f.create("/a")
	round := func(child string, o client.WatchOptions) error {
		for change, err := range f.session.Watch(f.ctx, "/a", o) {
			switch {
			case err != nil:
				return err
			case change.Type == client.Resync:
				_, _, err = f.session.GetW(f.ctx, "/a")
				if removal := f.session.RemoveWatches(f.ctx, "/a", messages.WatcherAny, false); !errors.Is(removal, client.ErrNoWatcher) {
					err = errors.Join(err, removal)
				}
				_, writeErr := f.writer.Multi(f.ctx, client.CreateOp(child, nil, client.CreateOptions{}), client.DeleteOp(child, 0))
				if err = errors.Join(err, writeErr); err != nil {
					return err
				}
			case change == client.Change{Type: client.Deleted, Path: child}, change.Type == client.ChildrenChanged:
				return nil
			}
		}
		return errors.New("the watch ended without an error")
	}
	var wg sync.WaitGroup
	for g := range 3 {
		wg.Go(func() {
			for i := range 50 {
				if err := round(fmt.Sprint("/a/", g), client.WatchOptions{Recursive: (g+i)%2 == 0, Children: (g+i)%2 == 1}); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	wg.Wait()
	f.awaitServerWatch("/a", false)
}
