//go:build full

package recipes_test

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

func TestOnlyRemovalOpensABarrier(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	owner, waiter := recipes.NewBarrier(f.dial().Conn, "/app/barrier"), recipes.NewBarrier(c.Conn, "/app/barrier")
	f.ok(waiter.Wait(f.ctx))
	f.ok(owner.Remove(f.ctx))
	for range 2 {
		f.ok(owner.Set(f.ctx))
		f.ok(owner.Set(f.ctx))
		waiting := f.start(waiter.Wait)
		for _, disturb := range []func(){f.session(c).DropConnection, c.Expire, func() { f.set("/app/barrier", "changed") }} {
			f.blocked(c, waiting)
			disturb()
		}
		f.blocked(c, waiting)
		f.ok(owner.Remove(f.ctx))
		f.ok(<-waiting)
	}
}

func TestRemovalWithALostReplySparesTheNextBarrier(t *testing.T) {
	f := newFixture(t)
	var deletes atomic.Int32
	c := f.ensemble.Dial(t, client.Options{Timeout: time.Minute, BeforeWrite: func(op messages.OpCode) error {
		if op == messages.OpDelete {
			deletes.Add(1)
		}
		return nil
	}})
	f.create("/barrier", "", client.Persistent)
	dropped := c.DropNextReply(messages.OpDelete)
	removing := f.start(recipes.NewBarrier(c.Conn, "/barrier").Remove)
	<-dropped
	f.create("/barrier", "next", client.Persistent)
	f.ok(<-removing)
	f.wantData("/barrier", "next")
	if n := deletes.Load(); n != 1 {
		t.Fatalf("the delete was sent %d times", n)
	}
}

func TestDoubleBarrierKeepsMembersInTheSameRound(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		const members, rounds = 4, 15
		var entering, leaving atomic.Int32
		var results []<-chan error
		for range members {
			b := recipes.NewDoubleBarrier(f.dial().Conn, "/app/rounds", members, opts...)
			results = append(results, f.start(func(ctx context.Context) error {
				for want := int32(members); want <= members*rounds; want += members {
					entering.Add(1)
					if err := b.Enter(ctx); err != nil || entering.Load() < want {
						return fmt.Errorf("entered after %d of %d calls: %w", entering.Load(), want, err)
					}
					leaving.Add(1)
					if err := b.Leave(ctx); err != nil || leaving.Load() < want {
						return fmt.Errorf("left after %d of %d calls: %w", leaving.Load(), want, err)
					}
				}
				return nil
			}))
		}
		for _, result := range results {
			f.ok(<-result)
		}
		if names := f.children("/app/rounds"); len(names) != 0 {
			f.Fatalf("the barrier left %v", names)
		}
	})
}

func TestOnlyEnoughMembersOpenADoubleBarrier(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		f.create("/b/ready", "", client.Persistent) // from a round whose members crashed
		c := f.dial()
		b := recipes.NewDoubleBarrier(c.Conn, "/b", 2, opts...)
		ctx, cancel := context.WithCancel(f.ctx)
		entering := f.start(func(context.Context) error { return b.Enter(ctx) })
		f.until("/b", func(_ string, stat client.Stat) bool { return stat.Cversion == 3 })
		pattern := map[int]string{0: `^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`, 1: `^[0-9a-f]{32}$`}[len(opts)]
		if names := f.children("/b"); len(names) != 1 || !regexp.MustCompile(pattern).MatchString(names[0]) {
			f.Fatalf("the children are %v", names)
		}
		f.session(c).DropConnection()
		f.blocked(c, entering)
		cancel()
		f.fails(<-entering, context.Canceled)
		f.untilChildren("/b", 0)

		entering = f.start(b.Enter)
		f.untilChildren("/b", 1)
		c.Expire()
		f.fails(<-entering, client.ErrSessionExpired)

		c.DropNextReply(messages.OpCreate)
		entering = f.start(b.Enter)
		f.blocked(c, entering)
		f.ok(recipes.NewDoubleBarrier(f.dial().Conn, "/b", 2, opts...).Enter(f.ctx))
		f.ok(<-entering)
	})
}

func TestAMemberThatDiesWhileLeavingBlocksNoOther(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		for victim := range 3 { // the position of its node in the order of names
			path := fmt.Sprint("/b", victim)
			clients, barriers := map[int64]*clienttest.Client{}, map[int64]*recipes.DoubleBarrier{}
			var results []<-chan error
			for range 3 {
				c := f.dial()
				b := recipes.NewDoubleBarrier(c.Conn, path, 3, opts...)
				clients[f.sessionID(c)], barriers[f.sessionID(c)] = c, b
				results = append(results, f.start(b.Enter))
			}
			for _, result := range results {
				f.ok(<-result)
			}
			names := slices.DeleteFunc(f.children(path), func(name string) bool { return name == "ready" })
			_, stat := f.get(path + "/" + names[victim])
			dying := clients[stat.EphemeralOwner]
			dying.Partition()
			interrupted := f.start(barriers[stat.EphemeralOwner].Leave)
			delete(barriers, stat.EphemeralOwner)
			results = nil
			for id, b := range barriers {
				results = append(results, f.start(b.Leave))
				f.blocked(clients[id], results[len(results)-1])
			}
			dying.Expire()
			for _, result := range results {
				f.ok(<-result)
			}
			f.session(dying).DropConnection()
			dying.Heal()
			f.fails(<-interrupted, client.ErrSessionExpired)
			f.untilChildren(path, 0)
		}
	})
}

func TestDoubleBarrierRejectsMisuse(t *testing.T) {
	f := newFixture(t)
	conn := f.dial().Conn
	b := recipes.NewDoubleBarrier(conn, "/b", 1)
	early := b.Leave(f.ctx)
	f.ok(b.Enter(f.ctx))
	for i, err := range []error{early, b.Enter(f.ctx), recipes.NewDoubleBarrier(conn, "/b", 0).Enter(f.ctx)} {
		if err == nil {
			t.Errorf("call %d succeeded", i)
		}
	}
	f.ok(b.Leave(f.ctx))
}
