//go:build full

package recipes_test

import (
	"context"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"os"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

func TestLockNodesFollowCuratorAndKazoo(t *testing.T) {
	const (
		uuid     = `_c_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}-`
		hex      = `[0-9a-f]{32}`
		sequence = `\d{10}`
	)
	f := newFixture(t)
	conn, kazoo := f.dial().Conn, recipes.WithKazooLayout()
	f.wantName(f.hold(recipes.NewMutex(conn, "/a").Lock), "/a", uuid+"lock-"+sequence)
	f.wantName(f.hold(recipes.NewRWMutex(conn, "/b").RLock), "/b", uuid+"__READ__"+sequence)
	f.wantName(f.hold(recipes.NewRWMutex(conn, "/c").Lock), "/c", uuid+"__WRIT__"+sequence)
	f.wantName(f.hold(recipes.NewElection(conn, "/d").Campaign), "/d", uuid+"latch-"+sequence)
	f.wantName(f.hold(recipes.NewSemaphore(conn, "/e", 2).Acquire), "/e/leases", uuid+"lease-"+sequence)
	f.wantName(f.hold(recipes.NewMutex(conn, "/f", kazoo).Lock), "/f", hex+"__lock__"+sequence)
	f.wantName(f.hold(recipes.NewRWMutex(conn, "/g", kazoo).RLock), "/g", hex+"__rlock__"+sequence)
	f.wantName(f.hold(recipes.NewRWMutex(conn, "/h", kazoo).Lock), "/h", hex+"__lock__"+sequence)
	f.wantName(f.hold(recipes.NewElection(conn, "/i", kazoo).Campaign), "/i", hex+"__lock__"+sequence)
	f.wantName(f.hold(recipes.NewSemaphore(conn, "/j", 2, kazoo).Acquire), "/j", hex)
	f.wantData("/j", "2")
	f.wantData("/j-__lock__", "")
}

func TestGoroutinesOnOneMutexExcludeEachOther(t *testing.T) {
	f := newFixture(t)
	m := f.mutex()
	var inside, lastToken atomic.Int64
	work := func(ctx context.Context) error {
		defer inside.Add(-1)
		h := recipes.HoldFrom(ctx)
		if holders, last := inside.Add(1), lastToken.Swap(h.Token()); holders > 1 || last >= h.Token() {
			return fmt.Errorf("%d holders; the token went from %d to %d", holders, last, h.Token())
		}
		_, err := h.Session().Multi(ctx, h.Guard())
		return err
	}
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 10 {
				if err := m.Run(f.ctx, work); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
}

func TestTryLockFailsAndHolderIsNamed(t *testing.T) {
	f := newFixture(t)
	m := f.mutex()
	_, err := m.Holder(f.ctx)
	f.fails(err, recipes.ErrNoHolder)
	h := f.hold(f.mutex().TryLock)
	f.refused(m.TryLock, recipes.ErrLocked)
	f.untilChildren(lockPath, 1)
	holder, err := m.Holder(f.ctx)
	f.ok(err)
	_, stat := f.get(h.Path())
	if !strings.HasSuffix(holder.ID, fmt.Sprintf("(pid %d)", os.Getpid())) || holder.Path != h.Path() ||
		holder.Token != h.Token() || h.Token() != int64(stat.Czxid) {
		t.Fatalf("got %+v for the hold %s with token %d and czxid %d", holder, h.Path(), h.Token(), stat.Czxid)
	}
}

func TestWaiterThatGivesUpDoesNotPassTheLockOn(t *testing.T) {
	f := newFixture(t)
	h := f.hold(f.mutex().Lock)
	second := f.enqueue(lockPath, f.mutex().Lock)
	c, lists := f.dialCounting(messages.OpGetChildren2)
	third := f.enqueue(lockPath, recipes.NewMutex(c.Conn, lockPath).Lock)
	f.eventually("the third has listed", func() bool { return lists.Load() == 1 })
	second.cancel()
	f.fails(<-second.result, context.Canceled)
	f.untilChildren(lockPath, 2)
	f.eventually("the third has listed again", func() bool { return lists.Load() == 2 })
	f.blocked(c, third.result)
	f.release(h)
	third.granted()
}

func TestPredecessorThatIsAlreadyGoneLeavesNoWatch(t *testing.T) {
	f := newFixture(t)
	h := f.hold(f.mutex().Lock)
	// The hook delays the first list until the predecessor in it has been deleted.
	releaseOnce := sync.OnceValue(func() error { return h.Release(f.ctx) })
	hooks := client.Hooks{Request: func(op messages.OpCode, _ time.Duration, _ client.Outcome, _ error) {
		if op == messages.OpGetChildren2 && releaseOnce() != nil {
			t.Error(releaseOnce())
		}
	}}
	c := f.ensemble.Dial(t, client.Options{Timeout: time.Minute, Hooks: hooks})
	next := f.hold(recipes.NewMutex(c.Conn, lockPath).Lock)
	f.release(next)
	for _, node := range []string{h.Path(), next.Path()} {
		f.eventually("no watch remains on "+node, func() bool {
			return errors.Is(next.Session().CheckWatches(f.ctx, node, messages.WatcherAny), messages.ErrNoWatcher)
		})
	}
}

func TestWaiterReturnsWhenItsSessionOrNodeIsLost(t *testing.T) {
	f := newFixture(t)
	h := f.hold(f.mutex().Lock)
	c, lists := f.dialCounting(messages.OpGetChildren2)
	m := recipes.NewMutex(c.Conn, lockPath)
	w := f.enqueue(lockPath, m.Lock)
	f.eventually("the waiter has listed", func() bool { return lists.Load() == 1 })
	for _, name := range f.children(lockPath) {
		if name != path.Base(h.Path()) {
			f.ok(f.admin.Delete(f.ctx, lockPath+"/"+name, client.AnyVersion))
		}
	}
	f.fails(<-w.result, recipes.ErrNodeDeleted)

	w = f.enqueue(lockPath, m.Lock)
	c.Expire()
	f.fails(<-w.result, client.ErrSessionExpired)
	if names := f.children(lockPath); len(names) != 1 {
		t.Fatalf("the waiter queued again on its next session: %v", names)
	}
}

func TestLockSurvivesEachLostReply(t *testing.T) {
	f := newFixture(t)
	f.create(lockPath, "", client.Persistent)
	for _, op := range []messages.OpCode{messages.OpCreate, messages.OpGetChildren, messages.OpExists, messages.OpDelete} {
		c := f.dial()
		dropped := c.DropNextReply(op)
		f.ok(recipes.NewMutex(c.Conn, lockPath).Run(f.ctx, func(context.Context) error {
			if names := f.children(lockPath); len(names) != 1 {
				return fmt.Errorf("%v: the nodes are %v", op, names)
			}
			return nil
		}))
		<-dropped
		if names := f.children(lockPath); len(names) > 0 {
			t.Fatalf("%v: %v remains", op, names)
		}
	}
}

func TestLockCanceledBeforeReplyLeavesNoNode(t *testing.T) {
	f := newFixture(t)
	f.create(lockPath, "", client.Persistent)
	c := f.dial()
	session := f.session(c)
	c.PartitionInbound()
	w := f.enqueue(lockPath, recipes.NewMutex(c.Conn, lockPath).Lock)
	w.cancel()
	f.fails(<-w.result, context.Canceled)
	c.Heal()
	f.untilChildren(lockPath, 0)
	f.ok(session.Err())
}

func TestLockRecreatesParentAndTokensGrow(t *testing.T) {
	f := newFixture(t)
	var deletions atomic.Int32
	// The parent disappears twice, each time just before the lock node is created in it.
	c := f.ensemble.Dial(t, client.Options{Timeout: time.Minute, BeforeWrite: func(op messages.OpCode) error {
		if op == messages.OpCreate2 && deletions.Load() < 2 && f.admin.Delete(f.ctx, lockPath, client.AnyVersion) == nil {
			deletions.Add(1)
		}
		return nil
	}})
	earlier := f.hold(f.mutex().Lock)
	f.release(earlier)
	m := recipes.NewMutex(c.Conn, lockPath)
	h := f.hold(m.Lock)
	if deletions.Load() != 2 || h.Token() <= earlier.Token() {
		t.Fatalf("after %d deletions, the token went from %d to %d", deletions.Load(), earlier.Token(), h.Token())
	}

	_, err := f.admin.Multi(f.ctx, client.DeleteOp(h.Path(), -1), client.DeleteOp(lockPath, -1), client.DeleteOp(path.Dir(lockPath), -1))
	f.ok(err)
	f.ends(h, recipes.ErrNodeDeleted)
	if later := f.hold(m.Lock); later.Token() <= h.Token() {
		t.Fatalf("the token went from %d to %d", h.Token(), later.Token())
	}
}

func TestLockAmongForeignChildren(t *testing.T) {
	f := newFixture(t)
	m := f.mutex()
	f.create(lockPath+"/config", "", client.Persistent)
	h := f.hold(m.Lock)
	f.refused(m.TryLock, recipes.ErrLocked)
	f.refused(f.mutex(recipes.WithKazooLayout()).Lock, recipes.ErrLayout)
	f.untilChildren(lockPath, 2)
	f.release(h)

	h = f.hold(f.mutex(recipes.WithKazooLayout()).Lock)
	f.refused(m.Lock, recipes.ErrLayout)
	f.untilChildren(lockPath, 2)
	f.release(h)

	f.create(lockPath+"/_c_0f8fad5bd9cb469fa16570867728950e-lock-", "go-zookeeper", client.EphemeralSequential)
	f.refused(m.TryLock, recipes.ErrLocked)
	f.untilChildren(lockPath, 2)
	f.refused(f.mutex(recipes.WithKazooLayout()).TryLock, recipes.ErrLocked)
}

func TestLockAtTheEndOfTheCounter(t *testing.T) {
	t.Parallel()
	const super = "super:secret"
	sum := sha1.Sum([]byte(super))
	digest := "super:" + base64.StdEncoding.EncodeToString(sum[:])
	f := fixtureOn(t, clienttest.Start(t, 1, clienttest.WithConfig("DigestAuthenticationProvider.superDigest", digest)))
	f.ok(f.admin.AddAuth(f.ctx, "digest", []byte(super)))
	f.create(lockPath, "", client.Persistent)
	_, err := f.admin.Put(f.ctx, jute.PutRequest{Path: lockPath, Mode: jute.PutCreates, Creates: math.MaxInt32 - 1})
	f.ok(err)
	m := f.mutex()
	last := f.hold(m.Lock)
	f.wantName(last, lockPath, ".*-lock-2147483646")
	for range 3 {
		f.refused(m.Lock, recipes.ErrSequenceOverflow)
	}
	f.release(last)
	f.refused(m.Lock, recipes.ErrSequenceOverflow)
	f.untilChildren(lockPath, 0)
	f.ok(f.admin.Delete(f.ctx, lockPath, client.AnyVersion))
	f.hold(m.Lock)
}

func TestReleaseWakesOneOfThousandWaiters(t *testing.T) {
	const waiters = 1000
	f := newFixture(t)
	h := f.hold(f.mutex().Lock)
	c, lists := f.dialCounting(messages.OpGetChildren2)
	m := recipes.NewMutex(c.Conn, lockPath)
	results := make(chan error, waiters)
	for range waiters {
		go func() {
			_, err := m.Lock(f.ctx)
			results <- err
		}()
	}
	f.eventually("all waiters have listed", func() bool { return lists.Load() == waiters })
	f.release(h)
	f.ok(<-results)
	f.blocked(c, results)
	if woken := lists.Load() - waiters; woken != 1 {
		t.Errorf("%d waiters woke up", woken)
	}
	f.ok(f.session(c).CloseSession(f.ctx)) // Close would wait for only three seconds
	for range waiters - 1 {
		f.fails(<-results, client.ErrClosed)
	}
}

func TestLockAppliesACLAndChroot(t *testing.T) {
	f := newFixture(t)
	f.create("/app", "", client.Persistent)
	acl := messages.WorldACL(messages.PermAll &^ messages.PermWrite)
	c := f.ensemble.Dial(t, client.Options{Timeout: time.Minute, Chroot: "/app"})
	h := f.hold(recipes.NewMutex(c.Conn, lockPath, recipes.WithACL(acl...), recipes.WithID("ann")).Lock)
	f.wantData("/app"+h.Path(), "ann")
	for _, node := range []string{h.Path(), lockPath} {
		_, err := c.Conn.Set(f.ctx, node, nil, client.AnyVersion)
		f.fails(err, client.ErrNoAuth)
	}
	_, err := c.Conn.Multi(f.ctx, h.Guard())
	f.ok(err)
	f.refused(recipes.NewMutex(f.dial().Conn, "/app"+lockPath).TryLock, recipes.ErrLocked)
}

func TestLockRejectsInvalidPath(t *testing.T) {
	f := newFixture(t)
	conn := f.dial().Conn
	for _, invalid := range []string{"", "/", "locks", "/locks/", "/a//b"} {
		f.refused(recipes.NewMutex(conn, invalid).Lock, client.ErrBadArguments)
		f.refused(recipes.NewSemaphore(conn, invalid, 1).Acquire, client.ErrBadArguments)
	}
}
