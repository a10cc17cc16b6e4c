//go:build full

package recipes_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

// shortSession is the timeout of sessions that a test lets expire.
const shortSession = 1500 * time.Millisecond

// holdBriefSession takes the lock on a session that may expire at any time if the machine is overloaded.
func holdBriefSession(ctx context.Context, conn *client.Conn) (*recipes.Hold, error) {
	for {
		if h, err := recipes.NewMutex(conn, lockPath).Lock(ctx); !errors.Is(err, client.ErrSessionExpired) {
			return h, err
		}
	}
}

// wantEndBeforeRival cuts a holder off, and checks that its context ends before the rival gets the lock.
func (f *fixture) wantEndBeforeRival(holder, rival *clienttest.Client, cutOff func()) {
	f.Helper()
	h, err := holdBriefSession(f.ctx, holder.Conn)
	f.ok(err)
	done := h.Context().Done() // a later call would read the clock, and hide a timer that is late
	cutOff()
	next := f.hold(recipes.NewMutex(rival.Conn, lockPath).Lock)
	select {
	case <-done:
	default:
		f.Fatal("two clients hold the lock")
	}
	f.ends(h, client.ErrSessionExpired)
	if next.Token() <= h.Token() {
		f.Errorf("the token went from %d to %d", h.Token(), next.Token())
	}
	f.release(h)
}

func TestHoldOfPartitionedClientEndsFirst(t *testing.T) {
	t.Parallel()
	for name, partition := range map[string]func(*clienttest.Client){
		"both directions": (*clienttest.Client).Partition,
		"inbound":         (*clienttest.Client).PartitionInbound,
		"outbound":        (*clienttest.Client).PartitionOutbound,
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			holder := f.ensemble.Dial(t, client.Options{Timeout: shortSession, KeepSession: name == "outbound"})
			f.wantEndBeforeRival(holder, f.dial(), func() { partition(holder) })
		})
	}
}

func TestHoldOnIsolatedServerEndsFirst(t *testing.T) {
	t.Parallel()
	for name, offset := range map[string]int{"leader": 0, "follower": 1} {
		t.Run(name, func(t *testing.T) {
			f := newReplicatedFixture(t)
			servers, isolated := f.ensemble.Servers(), (f.ensemble.Leader()+offset)%3
			holder := f.ensemble.Dial(t, client.Options{Timeout: shortSession, Servers: []string{servers[isolated]}})
			rival := f.ensemble.Dial(t, client.Options{Timeout: time.Minute, Servers: []string{servers[(isolated+1)%3]}})
			f.wantEndBeforeRival(holder, rival, func() { f.ensemble.Isolate(isolated) })
		})
	}
}

func TestHoldSurvivesLossOfEnsembleLeader(t *testing.T) {
	// With these limits a loaded machine causes no further election.
	f := newReplicatedFixture(t, clienttest.WithConfig("syncLimit", "600"), clienttest.WithConfig("initLimit", "600"))
	c := f.dial()
	h := f.hold(recipes.NewMutex(c.Conn, lockPath).Lock)
	rival := f.enqueue(lockPath, f.mutex().Lock)
	f.ensemble.Stop(f.ensemble.Leader())
	f.ensemble.Leader()
	f.ok(h.Session().Retry(f.ctx, func() error {
		_, err := h.Session().Multi(f.ctx, h.Guard())
		return err
	}))
	f.blocked(c, rival.result)
	f.ok(h.Context().Err())
	f.release(h)
	rival.granted()
}

func TestHoldEndsWhenItsNodeIsDeleted(t *testing.T) {
	f := newFixture(t)
	h := f.hold(f.mutex().Lock)
	f.set(h.Path(), "__REVOKE__")
	_, err := f.admin.Multi(f.ctx, h.Guard())
	f.ok(err)
	f.ok(f.admin.Delete(f.ctx, h.Path(), client.AnyVersion))
	f.ends(h, recipes.ErrNodeDeleted)
	_, err = h.Session().Multi(f.ctx, h.Guard(), client.CreateOp("/written", nil, client.CreateOptions{}))
	f.fails(err, client.ErrNoNode)
	f.release(h)
}

func TestHoldEndsBeforeReleaseDeletesItsNode(t *testing.T) {
	f := newFixture(t)
	derived := make([]context.Context, 50_000) // ending so many takes longer than starting the deletion
	var endedFirst atomic.Bool
	c := f.ensemble.Dial(t, client.Options{Timeout: time.Minute, BeforeWrite: func(op messages.OpCode) error {
		if op == messages.OpDelete {
			endedFirst.Store(!slices.ContainsFunc(derived, func(ctx context.Context) bool { return ctx.Err() == nil }))
		}
		return nil
	}})
	h := f.hold(recipes.NewMutex(c.Conn, lockPath).Lock)
	for i := range derived {
		ctx, cancel := context.WithCancel(h.Context())
		defer cancel()
		derived[i] = ctx
	}
	f.ok(h.Release(derived[0]))
	if !endedFirst.Load() || len(f.children(lockPath)) > 0 {
		t.Fatalf("ended before the deletion: %v; remaining nodes: %v", endedFirst.Load(), f.children(lockPath))
	}
	f.fails(context.Cause(derived[0]), recipes.ErrReleased)
}

func TestLostHoldCanBeReleasedWithItsOwnContext(t *testing.T) {
	f := newFixture(t)
	releasing := make(chan struct{})
	c := f.ensemble.Dial(t, client.Options{Timeout: time.Minute, BeforeWrite: func(op messages.OpCode) error {
		if op == messages.OpDelete {
			<-releasing
		}
		return nil
	}})
	h := f.hold(recipes.NewMutex(c.Conn, lockPath).Lock)
	f.ok(f.admin.Delete(f.ctx, h.Path(), client.AnyVersion))
	f.ends(h, recipes.ErrNodeDeleted)
	if deadline := h.Deadline(); deadline.IsZero() || time.Until(deadline) > 0 {
		t.Errorf("the hold has ended, but its deadline is %v", deadline)
	}
	close(releasing)
	f.ok(h.Release(h.Context()))
}

func TestHoldEndsWithItsConnection(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	h := f.hold(recipes.NewMutex(c.Conn, lockPath).Lock)
	f.ok(c.Conn.Close())
	f.fails(context.Cause(h.Context()), client.ErrClosed)
	f.release(h)
}

func TestHoldOutlivesContextOfAcquisition(t *testing.T) {
	f := newFixture(t)
	type key struct{}
	ctx, cancel := context.WithCancel(context.WithValue(f.ctx, key{}, "trace"))
	h, err := f.mutex().Lock(ctx)
	cancel()
	f.ok(err)
	f.refused(f.mutex().TryLock, recipes.ErrLocked)
	if _, limited := h.Context().Deadline(); limited || h.Context().Err() != nil || h.Context().Value(key{}) != "trace" {
		t.Fatalf("deadline %v, error %v, value %v", limited, h.Context().Err(), h.Context().Value(key{}))
	}
	if left := time.Until(h.Deadline()); left <= 0 || left >= time.Minute {
		t.Fatalf("the deadline is in %v, which is not within the session timeout", left)
	}
}

func TestSecondReleaseLeavesLaterHold(t *testing.T) {
	f := newFixture(t)
	m := f.mutex()
	earlier := f.hold(m.Lock)
	f.release(earlier)
	later := f.hold(m.Lock)
	f.release(earlier)
	f.ok(later.Context().Err())
	f.refused(m.TryLock, recipes.ErrLocked)
}

func TestReleaseContinuesInBackground(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	h := f.hold(recipes.NewMutex(c.Conn, lockPath).Lock)
	ctx, cancel := context.WithCancel(f.ctx)
	cancel()
	c.Partition()
	f.fails(h.Release(ctx), context.Canceled)
	f.ends(h, recipes.ErrReleased)
	h.Session().DropConnection()
	c.Heal()
	f.untilChildren(lockPath, 0)
	f.ok(h.Session().Err())
}

func TestReleaseReportsMissingPermission(t *testing.T) {
	f := newFixture(t)
	h := f.hold(f.mutex().Lock)
	_, err := f.admin.SetACL(f.ctx, lockPath, messages.WorldACL(messages.PermAll&^messages.PermDelete), client.AnyVersion)
	f.ok(err)
	f.fails(h.Release(f.ctx), client.ErrNoAuth)
	_, err = f.admin.SetACL(f.ctx, lockPath, messages.WorldACL(messages.PermAll), client.AnyVersion)
	f.ok(err)
}

func TestRunReportsLostHold(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	m := recipes.NewMutex(c.Conn, lockPath)
	err := m.Run(f.ctx, func(ctx context.Context) error {
		c.Expire()
		<-ctx.Done()
		return nil
	})
	f.fails(err, recipes.ErrLost)
	f.fails(err, client.ErrSessionExpired)

	// The function returns before the client has received the event.
	err = m.Run(f.ctx, func(ctx context.Context) error {
		c.PartitionInbound()
		context.AfterFunc(ctx, c.Heal)
		return f.admin.Delete(f.ctx, recipes.HoldFrom(ctx).Path(), client.AnyVersion)
	})
	f.fails(err, recipes.ErrLost)
	f.fails(err, recipes.ErrNodeDeleted)
}

func TestRunHoldsUntilCanceledFunctionReturns(t *testing.T) {
	f := newFixture(t)
	m := f.mutex()
	outer, cancel := context.WithCancel(f.ctx)
	defer cancel()
	err := m.Run(outer, func(ctx context.Context) error {
		done := ctx.Done()
		cancel()
		<-done
		f.refused(m.TryLock, recipes.ErrLocked)
		return ctx.Err()
	})
	if !errors.Is(err, context.Canceled) || errors.Is(err, recipes.ErrLost) || len(f.children(lockPath)) > 0 {
		t.Fatalf("got %v and the nodes %v", err, f.children(lockPath))
	}

	expired, stop := context.WithDeadline(f.ctx, time.Unix(0, 0))
	defer stop()
	f.fails(f.hold(m.Lock).Run(expired, func(context.Context) error { return errors.New("called") }), context.DeadlineExceeded)
}

func TestRunReleasesAfterPanic(t *testing.T) {
	f := newFixture(t)
	m := f.mutex()
	defer func() {
		if got := recover(); got != "failure" {
			t.Errorf("recovered %v", got)
		}
		f.hold(m.TryLock)
	}()
	f.ok(m.Run(f.ctx, func(context.Context) error { panic("failure") }))
}
