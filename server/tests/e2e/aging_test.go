package e2e_test

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"weak"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// aging is an ensemble whose actors are observed without keeping them reachable.
type aging struct {
	*servertest.Ensemble
	t      *testing.T
	issuer *issuer
	rejoin sync.RWMutex // while it is locked, the observer's next learner actor does not start

	syncs, snapshots atomic.Int64 // that the observer has received

	mu      sync.Mutex
	links   map[*actor.PID]*actor.RootContext // the observer's running links
	stopped []stoppedActor
}

type stoppedActor struct {
	pid   *actor.PID // is kept as a stale reference
	state weak.Pointer[byte]
}

const agingObserver = 3 // its id

func newAging(t *testing.T, voters, snapCount int) *aging {
	a := &aging{t: t, issuer: newIssuer(t, "aging"), links: map[*actor.PID]*actor.RootContext{}}
	a.Ensemble = servertest.New(t, servertest.Options{
		Voters: voters, Observers: voters - 1, OnDisk: true,
		Keys: servertest.Keys("admin.admins=ip:127.0.0.0/8", "admin.rateLimiterIntervalInMS=0", "forceSync=no",
			number("snapCount=%d", snapCount), "autopurge.purgeInterval=1s", "commitLogCount=1", "snapshotSizeFactor=-1"),
		Stages: []custom.Spec{{ID: "aging", Place: custom.BeforePrep, Actor: func(env *custom.Env) (actor.Actor, error) {
			return a.observe(false, "stage", &agingStage{env: env}), nil
		}}},
		Change: func(m *servertest.Member, o *server.Options) {
			o.Wrap = func(kind string, inner actor.Actor) actor.Actor { return a.observe(m.ID == agingObserver, kind, inner) }
		},
	})
	for _, m := range a.Members {
		m.Set("sslQuorum=true", "ssl.quorum.keyStore.location="+keyFile(m), "ssl.quorum.trustStore.location="+trustFile(m))
		a.issuer.renew(m)
	}
	a.StartAll()
	if _, err := a.Connect().Create(servertest.Context(t), "/data", make([]byte, sized(1000, 1_000_000)), client.Persistent); err != nil {
		t.Fatal(err)
	}
	return a
}

// agingStage runs only on a leader, so each term replaces it.
type agingStage struct{ env *custom.Env }

func (s *agingStage) Receive(ctx actor.Context) {
	if batch, ok := ctx.Message().(*custom.Batch); ok {
		s.env.Release(batch.Items...)
	}
}

func (a *aging) observe(onObserver bool, kind string, inner actor.Actor) actor.Actor {
	return actor.ReceiveFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			if onObserver && kind == "learner" {
				a.rejoin.RLock()
				defer a.rejoin.RUnlock()
			}
			if onObserver && kind == "link" {
				a.mu.Lock()
				a.links[ctx.Self()] = ctx.ActorSystem().Root
				a.mu.Unlock()
			}
		case *messages.UpToDate:
			if onObserver && kind == "learner" {
				a.syncs.Add(1)
			}
		case *messages.SnapBegin:
			if onObserver && kind == "learner" {
				a.snapshots.Add(1)
			}
		case *actor.Stopped:
			a.mu.Lock()
			delete(a.links, ctx.Self())
			if v := reflect.ValueOf(inner); v.Kind() == reflect.Pointer {
				a.stopped = append(a.stopped, stoppedActor{ctx.Self(), weak.Make((*byte)(v.UnsafePointer()))})
			}
			a.mu.Unlock()
		}
		inner.Receive(ctx)
	})
}

func (a *aging) takeStopped() (stopped []stoppedActor) {
	a.mu.Lock()
	defer a.mu.Unlock()
	stopped, a.stopped = a.stopped, nil
	return stopped
}

// liveHeap waits until the stopped actors have been collected, and returns the size of the live heap.
func (a *aging) liveHeap() uint64 {
	stopped := a.takeStopped()
	tick := time.Tick(200 * time.Millisecond) // collections are expensive, and a closed socket lingers for a second
	servertest.Await(a.t, "the stopped actors are unreachable", func() error {
		<-tick
		runtime.GC()
		if i := slices.IndexFunc(stopped, func(s stoppedActor) bool { return s.state.Value() != nil }); i >= 0 {
			return fmt.Errorf("%s is reachable", stopped[i].pid.Id)
		}
		return nil
	})
	a.takeStopped()
	runtime.GC() // a sync.Pool keeps its contents for two cycles
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

// write changes the tree n times in a session of its own. It avoids Member.Connect, which keeps the client until the test ends.
func (a *aging) write(m *servertest.Member, n int) {
	servertest.Await(a.t, "writes on "+m.String(), func() error {
		c, err := client.Dial(a.t.Context(), m.Address(), client.Options{})
		if err != nil {
			return err
		}
		defer c.Close()
		for i := 0; i < n && err == nil; i++ {
			_, err = c.Set(a.t.Context(), "/", nil, -1)
		}
		return err
	})
}

func (a *aging) newTerm() { a.MakeLeader(a.Follower()) }

func (a *aging) restore() {
	leader := a.Leader()
	backup := leader.HTTP("GET", "/backup", "").Body
	if r := leader.HTTP("POST", "/restore", backup, "Content-Type", "application/octet-stream"); r.Status != 200 {
		a.t.Fatalf("restore: %d %s", r.Status, r.Body)
	}
}

// reconnect closes the observer's links, and lets it rejoin after it has missed some writes.
func (a *aging) reconnect(missed int) {
	leader := a.Leader()
	before := a.syncs.Load()
	func() {
		a.rejoin.Lock()
		defer a.rejoin.Unlock()
		a.mu.Lock()
		for pid, root := range a.links {
			root.Stop(pid)
		}
		a.mu.Unlock()
		if missed > 0 {
			a.write(leader, missed)
		}
	}()
	servertest.Eventually(a.t, "the observer has rejoined", func() bool { return a.syncs.Load() > before })
}

func (a *aging) syncSnapshot() {
	before := a.snapshots.Load()
	servertest.Eventually(a.t, "the observer needs a snapshot", func() bool {
		a.AwaitServing()
		a.reconnect(45)
		return a.snapshots.Load() > before
	})
}

func (a *aging) renewCertificates() {
	for _, m := range a.Members {
		a.issuer.renew(m)
	}
	a.reconnect(0) // a handshake reloads the files
}

// The test measures the heap of the process, so it does not run in parallel with others.
func TestReplacementsLeaveNoMemory(t *testing.T) {
	slowtest.Mark(t)
	if testing.Short() {
		t.Skip("too slow with the race detector")
	}
	for _, c := range []struct {
		name              string
		voters, snapCount int
		replace           func(*aging)
	}{
		{"term and stage", 2, 100_000, (*aging).newTerm},
		{"standalone pipeline", 1, 100_000, (*aging).restore},
		{"tree by restore", 2, 100_000, (*aging).restore},
		{"tree by snapshot", 2, 20, (*aging).syncSnapshot},
		{"certificate", 2, 100_000, (*aging).renewCertificates},
		{"link", 2, 100_000, func(a *aging) { a.reconnect(0) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := newAging(t, c.voters, c.snapCount)
			repeat := func(n int) {
				for range n {
					c.replace(a)
					a.AwaitServing()
					for _, m := range a.Members {
						a.write(m, 1)
					}
				}
			}
			repeat(sized(2, 10))
			first := a.liveHeap()
			if !*longFlag {
				return // buffers are still growing to their working size
			}
			repeat(90)
			servertest.Await(t, "the heap is within 10 % of its size after ten repetitions", func() error {
				last := a.liveHeap()
				t.Logf("live heap: %d bytes after 10 repetitions, %d after 100", first, last)
				if last > first+first/10 {
					return fmt.Errorf("it has grown from %d to %d bytes", first, last)
				}
				return nil
			})
		})
	}
}
