package e2e_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// durable returns the tree that a member would have after a power cut now. A member may apply a transaction before it logs it, and a
// stop does not wait for that.
func durable(t *testing.T, m *servertest.Member) *tree.Tree {
	t.Helper()
	return stored(t, m.FS.(*disk.MemFS).CrashClone(nil), m.DataDir())
}

// An observer with syncEnabled=false writes down what a synchronisation brings, and nothing of what it hears later. It serves
// like any other, also after a restart and under the next leader.
func TestObserverWithoutALog(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for _, keeps := range []bool{true, false} {
		t.Run(fmt.Sprintf("syncEnabled=%v", keeps), func(t *testing.T) {
			e := servertest.Start(t, servertest.Options{
				Voters: 3, Observers: 1, Keys: servertest.Keys(fmt.Sprintf("syncEnabled=%v", keeps), "observer.reconnectDelayMs=20"),
			})
			ctx := servertest.Context(t)
			leader := e.Leader()
			writer := servertest.Connect(t, connectString(e.Running(leader, e.Members[3])...))
			create := func(from, to int) {
				t.Helper()
				for i := from; i < to; i++ {
					servertest.Eventually(t, "a create", func() bool {
						_, err := writer.Create(ctx, fmt.Sprintf("/n%d", i), nil, client.Persistent)
						return err == nil || code(err) == messages.ErrNodeExists
					})
				}
			}
			seen := func(what string, upTo int) {
				t.Helper()
				c := e.Members[3].Connect()
				if err := c.Sync(ctx, "/"); err != nil {
					t.Fatalf("%s: %v", what, err)
				}
				for i := range upTo {
					if _, err := c.Exists(ctx, fmt.Sprintf("/n%d", i)); err != nil {
						t.Fatalf("%s: /n%d: %v", what, i, err)
					}
				}
				if err := c.Close(); err != nil {
					t.Errorf("%s: %v", what, err)
				}
			}
			create(0, 1)
			first := writer.LastZxid()
			create(1, 20)
			seen("at first", 20)
			if keeps {
				servertest.Eventually(t, "the observer logs the broadcast", func() bool { return durable(t, e.Members[3]).LastZxid() > first })
			}
			e.Members[3].Stop()
			if onDisk := stored(t, e.Members[3].FS, e.Members[3].DataDir()).LastZxid(); (onDisk > first) != keeps {
				t.Errorf("the observer's disk goes up to %v, its broadcast began before %v", onDisk, first)
			}
			e.Members[3].Start()
			e.AwaitServing()
			seen("after a restart", 20)
			create(20, 30)
			leader.Stop()
			create(30, 40)
			e.AwaitServing()
			seen("under the next leader", 40)
			leader.Start()
			e.AwaitServing()
		})
	}
}

// turnstile holds the first learner that is fed up until another one was sent to wait.
type turnstile struct {
	once   sync.Once
	queued chan struct{}
}

type watchedFeeder struct {
	actor.Actor
	at   *turnstile
	turn bool // it has had its turn
}

func (f *watchedFeeder) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *zab.SyncSlot:
		f.turn = true
		<-f.at.queued
	case *actor.Stopping:
		if !f.turn {
			f.at.once.Do(func() { close(f.at.queued) })
		}
	}
	f.Actor.Receive(ctx)
}

// A leader that may feed one learner at a time brings several observers up to date all the same, one after the other.
func TestLearnersTakeTurns(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	open := &turnstile{queued: make(chan struct{})}
	open.once.Do(func() { close(open.queued) }) // nobody is held up at the start of the voters
	var at atomic.Pointer[turnstile]
	at.Store(open)
	change := func(_ *servertest.Member, o *server.Options) {
		o.Wrap = func(name string, inner actor.Actor) actor.Actor {
			if name != "syncsender" {
				return inner
			}
			return &watchedFeeder{Actor: inner, at: at.Load()}
		}
	}
	e := servertest.New(t, servertest.Options{
		Voters: 3, Observers: 3, Keys: servertest.Keys("leader.maxConcurrentDiffSyncs=1"), Change: change,
	})
	for _, m := range e.Members[:3] {
		m.Start()
	}
	e.AwaitServing()
	ctx := servertest.Context(t)
	writer := e.Members[0].Connect()
	for i := range 10 {
		if _, err := writer.Create(ctx, fmt.Sprintf("/n%d", i), make([]byte, 1000), client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	at.Store(&turnstile{queued: make(chan struct{})})
	for i := range 3 {
		e.Members[3+i].Start()
	}
	servertest.Receive(t, "an observer waits", at.Load().queued)
	e.AwaitServing()
	for i := range 3 {
		c := e.Members[3+i].Connect()
		if err := c.Sync(ctx, "/"); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Exists(ctx, "/n9"); err != nil {
			t.Errorf("observer %d: %v", 4+i, err)
		}
	}
}
