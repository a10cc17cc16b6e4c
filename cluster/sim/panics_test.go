package sim

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// panicRun is an ensemble with an observer and two clients on each member. Its only faults are panics.
type panicRun struct {
	*World
	log    bytes.Buffer
	visits []*visit // the clients' connections before the panic
}

func newPanicRun(seed uint64) *panicRun {
	r := &panicRun{}
	r.World = newWorld(Options{Seed: seed, serverLog: &r.log, tune: func(p *plan) {
		*p = plan{
			voters: 3, observers: 1, observerLog: true, tick: 500 * time.Millisecond, initLimit: 10, syncLimit: 5, commitLogCount: 1000,
			snapCount: 100, segmentBytes: 64 << 10, buffer: 1 << 20, largest: 1, delay: 200 * time.Microsecond, jitter: time.Millisecond,
			localSessions: seed%2 == 0, localUpgrading: seed%2 == 0,
		}
		if spread(seed)%2 == 0 {
			p.followerCommit = keyOnAll
		}
	}})
	for _, s := range r.servers {
		s.start()
		r.clients = append(r.clients, r.newClient(s), r.newClient(s))
	}
	r.settle()
	return r
}

// settle waits until all members serve and all requests are answered. It returns the connections that have closed since the last call.
func (r *panicRun) settle() (closed []*visit) {
	r.await("all members serve their clients", r.plan.waitTimeout(), func() bool {
		return len(r.names((*server).serving)) == len(r.servers) &&
			!slices.ContainsFunc(r.clients, func(c *client) bool { return c.visit == nil || !c.visit.ready || len(c.visit.asked) > 0 })
	})
	closed, r.visits = slices.DeleteFunc(r.visits, func(v *visit) bool { return !v.closed }), nil
	for _, c := range r.clients {
		r.visits = append(r.visits, c.visit)
	}
	return closed
}

// load lets the clients send requests for a few milliseconds.
func (r *panicRun) load() {
	for range 12 {
		if v := r.clients[r.rand.IntN(len(r.clients))].visit; v != nil && v.ready {
			r.request(v)
		}
		r.pass(r.between(0, 500*time.Microsecond))
	}
}

func (r *panicRun) member(role stage.Role) *server {
	return r.servers[slices.IndexFunc(r.servers, func(s *server) bool { return s.life.view.Load().Role == role })]
}

// panicIn makes one actor panic under load, and checks F3: the clients of the other members keep their connections.
func (r *panicRun) panicIn(victim *server, kind string) {
	if victim.life.rt.Metrics.PipelineRebuilds.Load() == 5 { // one more would end the process
		r.pass(time.Minute)
	}
	if kind == "link" || kind == "learnerhandler" { // the leader limits how often these start a new epoch
		r.pass(10 * time.Second)
	}
	l := victim.life
	victim.off = true // a process that restarts in time to vote has lost the session moves, which can cost any client its connection
	r.load()
	victim.armPanic(kind, 1+r.rand.IntN(3), 2*time.Millisecond)
	r.load()
	r.await("the actor has panicked", r.plan.waitTimeout(), func() bool { return l.armed == nil })
	r.load()
	r.pass(500 * time.Millisecond)
	victim.off = false
	victim.start()
	r.checkBystanders(victim, kind)
}

// checkBystanders waits for the recovery from a panic, and fails the run if a client of another member has lost its connection.
func (r *panicRun) checkBystanders(victim *server, kind string) {
	for _, v := range r.settle() {
		if v.s != victim {
			r.fail("F3", "%s lost its connection to %s after a panic in %s on %s", v.c.name, v.s.name, kind, victim.name)
		}
	}
}

func (r *panicRun) finish(t *testing.T) {
	t.Helper()
	r.calm()
	r.farewell()
	if r.checkGuarantees(); r.failed() {
		t.Errorf("%s: %s\n%s", r.property, r.reason, lastLines(r.log.String(), 300))
	}
}

// Each kind of actor panics in each role. All replies pass the usual checks, so no request is lost or executed twice.
func TestPanicInEachActor(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	seeds := uint64(1)
	if *longFlag {
		seeds = 10
	}
	for seed := range seeds {
		for _, role := range []stage.Role{stage.RoleLeader, stage.RoleFollower, stage.RoleObserver} {
			t.Run(fmt.Sprint(role, "/", seed), func(t *testing.T) {
				r := newPanicRun(seed)
				for _, kind := range slices.Sorted(maps.Keys(r.member(role).life.newest)) {
					if !slices.Contains(kinds, kind) {
						t.Errorf("the fault \"an actor panics\" omits the kind %s", kind)
					}
					if r.failed() {
						break
					}
					victim := r.member(role)
					if pid := victim.life.newest[kind]; pid != nil {
						if _, running := victim.life.rt.System.ProcessRegistry.Get(pid); running {
							r.panicIn(victim, kind)
						}
					}
				}
				r.finish(t)
			})
		}
	}
}

// The old leader reloads its data and promises the new epoch, while the other follower is still writing its promise to disk.
func TestPanicOfTheLeaderWithASlowFollower(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := newPanicRun(seed)
			leader, follower := r.member(stage.RoleLeader), r.member(stage.RoleFollower)
			r.load()
			r.log.Reset()
			leader.setDiskFault(diskFault{hung: true}) // so that it misses the election
			r.load()
			leader.armPanic("leader", 1, 2*time.Millisecond)
			for steps := 0; !strings.Contains(r.log.String(), `"elected"`); steps++ {
				if steps == 10_000 {
					t.Fatalf("no leader was elected:\n%s", lastLines(r.log.String(), 300))
				}
				r.pass(200 * time.Microsecond) // await takes longer steps, which would miss the promise
			}
			leader.setDiskFault(diskFault{})
			follower.setDiskFault(diskFault{hung: true})
			r.pass(700 * time.Millisecond)
			follower.setDiskFault(diskFault{})
			r.checkBystanders(leader, "leader")
			r.finish(t)
		})
	}
}

// poisonOnce lets a client of a follower send a request that causes a panic, and checks F3 from what clients and operators see: the request
// fails with a system error, no member's pipeline fails, and no connection closes.
func (r *panicRun) poisonOnce() {
	rebuilds := func() (n int64) {
		for _, s := range r.servers {
			if s.life != nil {
				n += s.life.rt.Metrics.PipelineRebuilds.Load()
			}
		}
		return n
	}
	follower := r.member(stage.RoleFollower)
	v := r.visits[slices.IndexFunc(r.visits, func(v *visit) bool { return v.s == follower })]
	r.load()
	v.sendPoison()
	xid := v.c.xid
	r.load()
	closed := r.settle()
	r.bug = nil
	switch code := r.history.rejected[v.c.session][xid]; {
	case rebuilds() > 1:
		r.fail("F3", "a request that causes a panic was resubmitted, and made %d pipelines fail", rebuilds())
	case len(closed) > 0 || code != messages.ErrSystemError:
		r.fail("F3", "a request that causes a panic returned %d and closed %d connections", code, len(closed))
	}
}

func TestPanicOfARequestFailsOnlyThatRequest(t *testing.T) {
	t.Parallel()
	r := newPanicRun(1)
	for i := 0; i < 10 && !r.failed(); i++ {
		r.poisonOnce()
	}
	r.finish(t)
}

// failOnPoison is the bug that prep does not contain a panic, so that the follower resubmits the request to the next leader.
func failOnPoison(a *recorder, ctx actor.Context) bool {
	return eachRequest(a, ctx, stage.NamePrep, func(r *messages.Request) {
		d := jute.NewDecoder(r.Body)
		if jute.DecodeMultiHeader(&d); r.Op == messages.OpMulti && d.String() == poisonPath {
			panic(injected{a.kind})
		}
	})
}

func TestPlantedBugResubmitsARequestThatPanics(t *testing.T) {
	t.Parallel()
	r := newPanicRun(1)
	r.bug = failOnPoison
	if r.poisonOnce(); r.property != "F3" || !strings.Contains(r.reason, "was resubmitted") {
		t.Errorf("the bug was not found: %s: %s", r.property, r.reason)
	}
}

// The leader rejects a request that causes a panic, commits a later write of the same session, and fails before the follower knows either.
// The follower must find the error again without failing itself.
func TestPanicOfARequestWhoseErrorIsLost(t *testing.T) {
	t.Parallel()
	e := newTrio(t, false)
	c := e.connect(e.follower)
	v, before := c.visit, e.history.last()
	e.net.Delay = func(from, to string) time.Duration {
		if from == e.leader.name && to == e.follower.name {
			return 300 * time.Millisecond
		}
		return e.plan.delay
	}
	v.sendPoison()
	xid := c.xid
	e.create(c, 1)
	e.must("the later write is committed", func() bool { return e.history.last() > before })
	for _, conn := range e.net.Conns() {
		if conn.From == e.leader.name || conn.To == e.leader.name {
			conn.Cut()
		}
	}
	e.leader.kill("is killed")
	e.must("both requests are answered", func() bool { return v.closed || len(v.asked) == 0 })
	if code := e.history.rejected[c.session][xid]; v.closed || code != messages.ErrSystemError || e.follower.life.rt.Panics() != 1 {
		t.Errorf("closed: %v, code %d, %d panics on the follower", v.closed, code, e.follower.life.rt.Panics())
	}
}
