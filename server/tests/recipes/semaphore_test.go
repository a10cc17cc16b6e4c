//go:build full

package recipes_test

import (
	"context"
	"errors"
	"fmt"
	"path"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

func TestSemaphoreServesSeveralLeasesWithoutDeadlock(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		const limit = 3
		var held atomic.Int64
		use := func(s *recipes.Semaphore, n int) error {
			holds, err := s.AcquireN(f.ctx, n)
			if err != nil {
				return err
			}
			if now := held.Add(int64(n)); now > limit || len(holds) != n {
				return fmt.Errorf("got %d of %d leases, and %d are held", len(holds), n, now)
			}
			for _, h := range holds {
				_, guardErr := h.Session().Multi(f.ctx, h.Guard())
				held.Add(-1)
				err = errors.Join(err, guardErr, h.Release(f.ctx))
			}
			return err
		}
		var wg sync.WaitGroup
		for _, n := range []int{1, 1, 2, 2, 3} {
			s := recipes.NewSemaphore(f.dial().Conn, lockPath, limit, opts...)
			wg.Go(func() {
				for range 5 {
					if err := use(s, n); err != nil {
						f.Error(err)
					}
				}
			})
		}
		wg.Wait()
	})
}

func TestSemaphoreWaitsForAnyLease(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		c, dying := f.dial(), f.dial()
		s := recipes.NewSemaphore(c.Conn, lockPath, 2, opts...)
		f.hold(s.Acquire)
		lost := f.hold(recipes.NewSemaphore(dying.Conn, lockPath, 2, opts...).Acquire)
		result := f.start(func(ctx context.Context) error {
			_, err := s.Acquire(ctx)
			return err
		})
		f.blocked(c, result)
		dying.Expire()
		f.ok(<-result)
		f.ends(lost, client.ErrSessionExpired)
	})
}

func TestSemaphoreReturnsLeasesOnEveryError(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		var creates, failAt atomic.Int64
		errRefused := errors.New("refused")
		c := f.ensemble.Dial(f.T, client.Options{Timeout: time.Minute, BeforeWrite: func(op messages.OpCode) error {
			if op == messages.OpCreate2 && creates.Add(1) == failAt.Load() {
				return errRefused
			}
			return nil
		}})
		s := recipes.NewSemaphore(c.Conn, lockPath, 3, opts...)
		kept := f.hold(s.Acquire)
		leases, turns := path.Dir(kept.Path()), lockPath+"/locks"
		if leases == lockPath {
			turns = lockPath + "-__lock__"
		}
		f.untilChildren(turns, 0)
		acquireAll := func(ctx context.Context) (*recipes.Hold, error) {
			_, err := s.AcquireN(ctx, 3)
			return nil, err
		}
		wantNoLeftovers := func() {
			f.untilChildren(leases, 1)
			f.untilChildren(turns, 0)
		}
		// waitWithTwo starts a request that has two leases and waits for the third.
		waitWithTwo := func() *waiter {
			w := f.enqueue(turns, acquireAll)
			f.until(leases, func(_ string, stat client.Stat) bool { return stat.NumChildren >= 3 })
			return w
		}

		w := waitWithTwo()
		w.cancel()
		f.fails(<-w.result, context.Canceled)
		wantNoLeftovers()

		w = waitWithTwo()
		f.ok(f.admin.Delete(f.ctx, turns+"/"+f.children(turns)[0], client.AnyVersion))
		f.fails(<-w.result, recipes.ErrNodeDeleted)
		wantNoLeftovers()

		failAt.Store(creates.Load() + 3) // the lock node and one lease are created
		f.refused(acquireAll, errRefused)
		wantNoLeftovers()
		f.ok(kept.Context().Err())
	})
}

func TestSemaphoreNoticesDifferentLimitsAndLayouts(t *testing.T) {
	f := newFixture(t)
	conn, kazoo := f.dial().Conn, recipes.WithKazooLayout()
	f.create("/empty", "", client.Persistent)
	for _, dir := range []string{"/new", "/empty"} {
		f.hold(recipes.NewSemaphore(conn, dir, 2, kazoo).Acquire)
		f.refused(recipes.NewSemaphore(conn, dir, 3, kazoo).Acquire, recipes.ErrLimitMismatch)
	}
	f.refused(recipes.NewSemaphore(conn, "/new", 2).Acquire, recipes.ErrLayout)
	f.hold(recipes.NewSemaphore(conn, "/curator", 5).Acquire)
	f.refused(recipes.NewSemaphore(conn, "/curator", 5, kazoo).Acquire, recipes.ErrLayout)
}

func TestSemaphoreRejectsImpossibleRequests(t *testing.T) {
	f := newFixture(t)
	conn := f.dial().Conn
	for _, c := range []struct{ limit, n int }{{0, 1}, {-1, 1}, {2, 0}, {2, 3}} {
		if _, err := recipes.NewSemaphore(conn, lockPath, c.limit).AcquireN(f.ctx, c.n); err == nil || f.ctx.Err() != nil {
			t.Errorf("%d of %d leases: got %v", c.n, c.limit, err)
		}
	}
}

func TestTryAcquireFailsOnlyWithoutAFreeLease(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		const leases, participants = 3, 8
		s := recipes.NewSemaphore(f.dial().Conn, "/s", leases, opts...)
		holds := make(chan *recipes.Hold, participants)
		var results []<-chan error
		for range participants {
			results = append(results, f.start(func(ctx context.Context) error {
				h, err := s.TryAcquire(ctx)
				if err == nil {
					holds <- h
				}
				return err
			}))
		}
		for _, result := range results {
			if err := <-result; err != nil {
				f.fails(err, recipes.ErrLocked)
			}
		}
		if len(holds) != leases {
			f.Fatalf("%d calls succeeded, want %d", len(holds), leases)
		}
		f.refused(s.TryAcquire, recipes.ErrLocked)
		f.release(<-holds)
		f.ok(f.hold(s.TryAcquire).Context().Err())
	})
}
