package sim

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
)

// These tests check F5, with the shipped timing at half the scale.
const (
	leaseTick    = time.Second
	leaseSync    = 5 * leaseTick
	leaseTimeout = leaseTick / 2 // failover.leaderTimeout
)

func leaseTiming(p *plan) {
	p.tick, p.leaderTimeout, p.holdClients = leaseTick, leaseTimeout, leaseSync/2
}

// eachSeed runs a test for the first n seeds, or for those of the flags -seeds and -from.
func eachSeed(t *testing.T, n uint64, play func(t *testing.T, seed uint64)) {
	value := func(name string) uint64 { return flag.Lookup(name).Value.(flag.Getter).Get().(uint64) }
	for i := range cmp.Or(value("seeds"), n) {
		seed := value("from") + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) { play(t, seed) })
	}
}

// pingEvery sends pings until the connection ends.
func (c *sceneConn) pingEvery(interval time.Duration) {
	if !c.closed {
		c.ping()
		c.e.clock.After(interval, func() { c.pingEvery(interval) })
	}
}

func (e *scene) suspend(servers ...*server) (resume func()) {
	for _, s := range servers {
		s.life.process.paused = true
	}
	return func() {
		for _, s := range servers {
			s.life.process.resume()
		}
	}
}

// violations returns the violations of one guarantee in the clients' history.
func (e *scene) violations(guarantee string) []guarantees.Violation {
	return slices.DeleteFunc(e.witnessed.CheckSoFar().Violations, func(v guarantees.Violation) bool { return v.Guarantee != guarantee })
}

// leaseFault is a fault that must not change the leader, which is the last voter. It returns its repair.
type leaseFault struct {
	name  string
	start func(e *scene, leader *server, followers []*server) (repair func())
}

// followerFaults hide the expiry of a session from a follower.
var followerFaults = []leaseFault{
	{"a follower is cut off", func(e *scene, _ *server, followers []*server) func() {
		e.silence(followers[0])
		return e.net.HealAll
	}},
	{"a follower does not hear the leader", func(e *scene, leader *server, followers []*server) func() {
		e.net.Stall(leader.name, followers[0].name)
		return e.net.HealAll
	}},
	{"a follower is suspended", func(e *scene, _ *server, followers []*server) func() { return e.suspend(followers[0]) }},
}

var shortFaults = append([]leaseFault{
	{"the leader does not hear a follower", func(e *scene, leader *server, followers []*server) func() {
		e.net.Stall(followers[0].name, leader.name)
		return e.net.HealAll
	}},
	{"all followers are suspended", func(e *scene, _ *server, followers []*server) func() { return e.suspend(followers...) }},
	{"all members are suspended", func(e *scene, _ *server, _ []*server) func() { return e.suspend(e.servers...) }},
	{"all links fail, and the leader's return last", func(e *scene, _ *server, followers []*server) func() {
		for _, s := range e.servers {
			e.silence(s)
		}
		return func() {
			for _, from := range followers {
				for _, to := range followers {
					e.net.Heal(from.name, to.name)
				}
			}
			e.pass(leaseTimeout / 3)
			e.net.HealAll()
		}
	}},
}, followerFaults...)

// playShortFault returns the clients that a seed's fault has disconnected although it has ended within half of their timeouts.
func playShortFault(t *testing.T, seed uint64, leaderTimeout time.Duration) (disconnected []string) {
	r := rand.New(rand.NewPCG(seed, 1))
	e := newScene(t, pick(r, 3, 3, 5), leaseTiming, func(p *plan) {
		p.leaderTimeout, p.holdClients = leaderTimeout, pick(r, p.holdClients, p.holdClients, time.Millisecond)
		p.drawPlacement(rand.New(rand.NewPCG(seed, 80)), placementOf(*distantFlag))
	})
	s := e.begin()
	var conns []*sceneConn
	for _, member := range s {
		for _, ticks := range []time.Duration{2, 5, 15} {
			c := e.dial(member, ticks*leaseTick, nil).granted()
			c.pingEvery(c.Timeout / pick[time.Duration](r, 3, 10))
			conns = append(conns, c)
		}
	}
	e.pass(time.Duration(r.IntN(1000)) * time.Millisecond)
	fault, began := shortFaults[seed%uint64(len(shortFaults))], e.now()
	var length time.Duration
	e.expectNoElection(func() {
		repair := fault.start(e, s[len(s)-1], s[:len(s)-1])
		e.pass(time.Duration(r.Int64N((leaseSync - 3*leaseTick/2).Milliseconds())) * time.Millisecond)
		repair()
		length = e.now() - began
	})
	t.Logf("%s for %v, failover.leaderTimeout=%v", fault.name, length, leaderTimeout)
	for _, c := range conns {
		if length < c.Timeout/2 && !c.get("/").wait().answered {
			disconnected = append(disconnected, fmt.Sprintf("%v at %s", c.Timeout, c.s.name))
		}
	}
	for _, v := range e.violations("F5") {
		t.Error(v)
	}
	return disconnected
}

// The same short fault disconnects no more clients with the detector than without it, except those whose sessions are in danger.
func TestShortFaults(t *testing.T) {
	eachSeed(t, uint64(len(shortFaults)), func(t *testing.T, seed uint64) {
		with, without := playShortFault(t, seed, leaseTimeout), playShortFault(t, seed, 0)
		if slices.ContainsFunc(with, func(c string) bool { return !slices.Contains(without, c) }) {
			t.Errorf("disconnected with the detector: %q; without it: %q", with, without)
		}
	})
}

// A follower stops answering before its sessions expire, even one that was silent for long. The planted bug removes their leases.
func TestGuardExpiredSessionGetsNoPing(t *testing.T) {
	for _, fault := range followerFaults {
		for _, planted := range []bool{false, true} {
			t.Run(fmt.Sprint(fault.name, "/planted=", planted), func(t *testing.T) {
				e := newScene(t, 3, leaseTiming)
				e.hooks = append(e.hooks, func(a *recorder, _ actor.Context) bool {
					if planted {
						a.l.rt.Lease.Confirm(0)
					}
					return false
				})
				s := e.begin()
				late := e.dial(s[0], 8*leaseTick, nil).granted()
				e.pass(late.Timeout - leaseTick/4)
				e.dial(s[0], 2*leaseTick, nil).granted().pingEvery(leaseTick / 5)
				repair := fault.start(e, s[2], s[:2])
				late.pingEvery(leaseTick / 5)
				e.pass(leaseSync - leaseTick)
				repair()
				e.silence(s[0])
				e.pass(leaseTick)
				if found := e.violations("F5"); (len(found) > 0) != planted {
					t.Errorf("violations: %v", found)
				}
			})
		}
	}
}

// The next leader honors the timeout that a reconnect was granted. The planted bug grants the requested one.
func TestGuardRaisedTimeoutOutlastsTheLeader(t *testing.T) {
	for name, c := range map[string]struct {
		member  int
		planted bool
	}{"another member": {1, false}, "the restarted member": {0, false}, "planted bug": {1, true}} {
		t.Run(name, func(t *testing.T) {
			e := newScene(t, 3, withDetector)
			s := e.begin()
			first := e.dial(s[0], 6*sceneTick, nil).granted()
			e.hooks = append(e.hooks, func(_ *recorder, ctx actor.Context) bool {
				if m, ok := ctx.Message().(*messages.Revalidated); ok && c.planted {
					m.Timeout = int32(sceneTimeout.Milliseconds())
				}
				return false
			})
			e.restart(s[0])
			e.awaitLeader(s[2], s...)
			next := first.moveTo(s[c.member])
			next.create("/a").succeeds()
			e.kill(s[2])
			e.pass(2 * first.Timeout)
			if found := e.violations("G5"); (len(found) > 0) != c.planted || !next.closed {
				t.Errorf("granted %v; closed: %v; violations: %v", next.Timeout, next.closed, found)
			}
		})
	}
}

func TestGuardReconnectGetsAtMostTheStoredTimeout(t *testing.T) {
	e := newScene(t, 3, withDetector, func(p *plan) { p.observers = 1 })
	s := e.begin()
	for _, from := range s {
		for _, to := range s {
			first := e.dial(from, 6*sceneTick, nil).granted()
			if got := first.moveTo(to).Timeout; got != first.Timeout {
				t.Errorf("from %s to %s: granted %v, but the next leader knows %v", from.name, to.name, got, first.Timeout)
			}
		}
	}
}

func TestGuardLapseHoldsNoClientIfHoldingIsOff(t *testing.T) {
	e := newScene(t, 3, leaseTiming, func(p *plan) { p.holdClients = noHold })
	s := e.begin()
	c := e.open(s[2])
	resume := e.suspend(s[:2]...)
	if !e.within(leaseTimeout, c.isClosed) {
		t.Error("the leader keeps its client waiting")
	}
	resume()
	e.awaitLeader(s[2], s...)
	c.moveTo(s[2]).create("/a").succeeds()
}

func TestGuardFlappingLeadersAreReplacedEarly(t *testing.T) {
	e := newScene(t, 3, withDetector)
	leader := e.begin()[2]
	for i := range 5 {
		began := e.now()
		e.silence(leader)
		e.awaitAnyLeader(slices.DeleteFunc(slices.Clone(e.servers), func(s *server) bool { return s == leader })...)
		if took := e.now() - began; took > 3*sceneLeaderTimeout/2 {
			t.Fatalf("failover %d took %v of simulated time", i+1, took)
		}
		e.pass(sceneLeaderTimeout)
		e.rejoin(leader)
		e.pass(sceneSync)
		leader = e.awaitAnyLeader(e.servers...)
	}
}
