//go:build full

package recipes_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/client/recipes"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestRegistrationsAreReplacedBeforeTheirOldSessionsAreClosed(t *testing.T) {
	f := newFixture(t)
	servertest.RetrySlower(t, 3*time.Second, func(timeout time.Duration) error {
		var restarted atomic.Pointer[time.Time]
		var closed, expired atomic.Int32
		sessions := map[string]*client.Client{}
		for i := range 12 {
			path := fmt.Sprint("/workers/", timeout, "-", i)
			c := f.ensemble.Dial(t, client.Options{Timeout: timeout, BeforeWrite: func(messages.OpCode) error {
				if restarted.Load() == nil {
					return nil
				}
				_, err := f.admin.Exists(f.ctx, path)
				switch {
				case !errors.Is(err, client.ErrNoNode):
				case time.Since(*restarted.Load()) < timeout: // a restart gives every session a full timeout
					closed.Add(1)
				default:
					expired.Add(1)
				}
				return nil
			}})
			_, err := recipes.Register(f.ctx, c.Conn, path, nil)
			f.ok(err)
			sessions[path] = f.session(c)
		}
		// When this session has ended too, the others have passed the margin before which they are never closed.
		longer := f.session(f.ensemble.Dial(t, client.Options{Timeout: timeout * 3 / 2}))
		f.ensemble.Stop(0)
		<-longer.Done()
		for _, s := range sessions {
			<-s.Done()
		}
		now := time.Now()
		restarted.Store(&now)
		f.ensemble.Restart(0)
		for path, s := range sessions {
			old, _ := s.Session()
			f.until(path, func(_ string, stat client.Stat) bool { return stat.Czxid != 0 && stat.EphemeralOwner != int64(old) })
		}
		if n := closed.Load(); n > 0 {
			return fmt.Errorf("%d nodes were missing before they were registered again", n)
		}
		if n := expired.Load(); n > 0 {
			return fmt.Errorf("%w: %d nodes expired before they were registered again", servertest.ErrTooSlow, n)
		}
		return nil
	})
}

func TestValuesAreStaleOnAReadOnlyServer(t *testing.T) {
	f := newReplicatedFixture(t, clienttest.WithConfig("readonlymode.enabled", "true"))
	f.create("/config", "1", client.Persistent)
	member := (f.ensemble.Leader() + 1) % 3
	c := f.ensemble.Dial(t, client.Options{Timeout: time.Minute, ReadOnly: true, Servers: f.ensemble.Servers()[member : member+1]})
	before, err := recipes.NewValue[int](f.ctx, c.Conn, "/config")
	f.ok(err)
	f.ensemble.Isolate(member)
	f.session(c).Abandon() // a read-only server resumes no session, so the client would wait for its timeout
	f.eventually("the member is read-only", func() bool { return f.session(c).State() == client.StateConnectedReadOnly })
	during, err := recipes.NewValue[int](f.ctx, c.Conn, "/config")
	f.ok(err)
	service, err := recipes.NewService(f.ctx, c.Conn, "/services", "web")
	f.ok(err)
	if !before.State().Stale || !during.State().Stale || during.Get() != 1 || !service.List().Stale {
		t.Fatalf("the states are %+v, %+v and %+v", before.State(), during.State(), service.List())
	}
	_, err = recipes.NewGroup(c.Conn, "/group").Members(f.ctx)
	f.fails(err, client.ErrNotReadOnly)
	waiting := f.start(recipes.NewBarrier(c.Conn, "/barrier").Wait)
	_, err = recipes.NewValue[int](f.ctx, c.Conn, "/config") // gives Wait the time to fail
	f.ok(err)
	f.ensemble.Rejoin(member)
	f.ok(<-waiting)
	for _, v := range []*recipes.Value[int]{before, during} {
		firstMatch(f, v.Updates(f.ctx), func(s recipes.ValueState[int]) bool { return !s.Stale })
	}
}

// The second registration can replace the node before the first one has read it.
func TestConcurrentRegistrationsOfOneSessionAgreeOnTheOwner(t *testing.T) {
	f := newFixture(t)
	conn := f.dial().Conn
	for round := range 20 {
		registrations := make(chan *recipes.Registration, 2)
		register := func(ctx context.Context) error {
			r, err := recipes.Register(ctx, conn, fmt.Sprint("/worker-", round), nil)
			registrations <- r
			return err
		}
		a, b := f.start(register), f.start(register)
		f.ok(errors.Join(<-a, <-b))
		first, second := (<-registrations).Set(f.ctx, nil), (<-registrations).Set(f.ctx, nil)
		if (first == nil) == (second == nil) {
			t.Fatalf("Set returned %v and %v, want exactly one ErrReplaced", first, second)
		}
	}
}

func TestRegistrationThatMayNotReplaceItsNodeWaitsForTheOldSession(t *testing.T) {
	f := newFixture(t)
	f.create("/workers", "", client.Persistent)
	f.allow("/workers", client.PermAll&^client.PermDelete)
	defer f.allow("/workers", client.PermAll)
	c, multis := f.dialCounting(messages.OpMulti)
	_, err := recipes.Register(f.ctx, c.Conn, "/workers/a", nil)
	f.ok(err)
	old, before := f.sessionID(c), multis.Load()
	f.session(c).Abandon()
	f.eventually("the replacement has been refused repeatedly", func() bool { return multis.Load() > before+2 })
	c.Partition()
	f.session(c).Abandon()
	c.Expire() // also works between two sessions
	c.Heal()
	f.until("/workers/a", func(_ string, stat client.Stat) bool { return stat.Czxid != 0 && stat.EphemeralOwner != old })
}
