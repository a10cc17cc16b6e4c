//go:build full

package recipes_test

import (
	"context"
	"iter"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

func TestObserverFollowsLeadersAcrossSessions(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		candidate := func(id string) *recipes.Election {
			return recipes.NewElection(f.dial().Conn, lockPath, append(slices.Clone(opts), recipes.WithID(id))...)
		}
		c := f.dial()
		observer := recipes.NewElection(c.Conn, lockPath, opts...)
		ctx, cancel := context.WithCancel(f.ctx)
		defer cancel()
		next, stop := iter.Pull2(observer.Observe(ctx))
		defer stop()
		wantLeader := func(id string) {
			f.Helper()
			if leader, err, _ := next(); leader.ID != id || err != nil {
				f.Fatalf("observed %+v and %v, want %q", leader, err, id)
			}
		}
		wantLeader("")
		_, err := observer.Leader(f.ctx)
		f.fails(err, recipes.ErrNoHolder)

		ann := f.hold(candidate("ann").Campaign)
		wantLeader("ann")
		second := candidate("bob")
		bob := f.enqueue(lockPath, second.Campaign)
		if leader, err := second.Leader(f.ctx); err != nil || leader.ID != "ann" || leader.Token != ann.Token() {
			f.Fatalf("the leader is %+v: %v", leader, err)
		}
		c.Expire()
		f.release(ann)
		wantLeader("bob")
		f.release(bob.granted())
		wantLeader("")
		cancel()
		_, err, _ = next()
		f.fails(err, context.Canceled)
	})
}

func TestNodeOfFormerSessionDoesNotMakeLeader(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	e := recipes.NewElection(c.Conn, lockPath, recipes.WithID("ann"))
	former := f.hold(e.Campaign)
	id, password := former.Session().Session()
	former.Session().Abandon() // its node remains, with the same id
	f.ends(former, client.ErrClosed)
	w := f.enqueue(lockPath, e.Campaign)
	f.blocked(c, w.result)

	options := c.Options()
	options.Session, options.Password = id, password
	resumed, err := client.Connect(f.ctx, options)
	f.ok(err)
	f.ok(resumed.Close())
	w.granted()
}

func TestReconnectsChangeNeitherLeaderNorNodes(t *testing.T) {
	f := newFixture(t)
	first, second := f.dial(), f.dial()
	leader := f.hold(recipes.NewElection(first.Conn, lockPath).Campaign)
	w := f.enqueue(lockPath, recipes.NewElection(second.Conn, lockPath).Campaign)
	_, before := f.get(lockPath)
	for range 4 {
		f.session(first).DropConnection()
		f.session(second).DropConnection()
		f.blocked(first, w.result)
		f.blocked(second, w.result)
	}
	f.ok(leader.Context().Err())
	if _, after := f.get(lockPath); after.Cversion != before.Cversion {
		t.Fatalf("reconnecting created or deleted %d nodes", after.Cversion-before.Cversion)
	}

	// The leader resigns while the other candidate is disconnected.
	second.Partition()
	f.session(second).DropConnection()
	f.release(leader)
	second.Heal()
	w.granted()
}

func TestLeaderUpdatesItsData(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	h := f.hold(recipes.NewElection(c.Conn, lockPath, recipes.WithID("starting")).Campaign)
	leader := firstMatch(f, recipes.NewElection(f.dial().Conn, lockPath).Observe(f.ctx), func(leader recipes.Holder) bool {
		if leader.ID == "starting" {
			c.DropNextReply(messages.OpSetData)
			f.ok(h.SetData(f.ctx, []byte("ready")))
		}
		return leader.ID == "ready"
	})
	if leader.Token != h.Token() || h.Context().Err() != nil {
		t.Fatalf("the leadership has changed: %+v", leader)
	}
	f.release(h)
	f.fails(h.SetData(f.ctx, nil), recipes.ErrReleased)
}
