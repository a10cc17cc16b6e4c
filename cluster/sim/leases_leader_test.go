package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// longLeaderTimeout makes the leader's lease outlast short sessions, as false alarms do.
func longLeaderTimeout(p *plan) { p.leaderTimeout = leaseSync - time.Millisecond }

func (e *scene) cutAllLinks(length time.Duration) {
	for _, s := range e.servers {
		e.silence(s)
	}
	e.pass(length)
	e.net.HealAll()
}

// Followers whose links are reset elect a successor immediately, whatever they have promised. The leader does not notice that.
func TestGuardMinorityAnswersNoExpiredSession(t *testing.T) {
	for _, heartbeats := range []bool{true, false} {
		for name, member := range map[string]int{"leader": 4, "follower": 3} {
			t.Run(fmt.Sprint(name, "/heartbeats=", heartbeats), func(t *testing.T) {
				e := newScene(t, 5, leaseTiming, longLeaderTimeout)
				s := e.begin()
				c := e.dial(s[member], 2*leaseTick, nil).granted()
				c.pingEvery(leaseTick / 5)
				lose[*messages.Heartbeat](e).over = heartbeats
				e.silence(s[3], s[4])
				for _, other := range s[:3] {
					other.kill("is killed")
					other.start()
				}
				e.awaitAnyLeader(s[:3]...)
				e.until("the session expires", c.expired)
				if !leadsNow(s[4]) {
					t.Fatal("the old leader has resigned, so the test checks nothing")
				}
				e.pass(leaseSync)
				e.expectNoViolation("F5")
			})
		}
	}
}

func TestGuardHealthyLeaderHoldsNoSession(t *testing.T) {
	for _, voters := range []int{1, 3} {
		e := newScene(t, voters, leaseTiming, longLeaderTimeout, func(p *plan) { p.observers = 1 })
		c := e.dial(e.begin()[voters-1], 2*leaseTick, nil).granted()
		for range 5 {
			e.pass(c.Timeout - leaseTick/10)
			for range 5 {
				began := e.now()
				c.get("/").succeeds()
				if took := e.now() - began; took > 10*time.Millisecond {
					t.Fatalf("with %d voters, a read took %v of simulated time", voters, took)
				}
				e.pass(leaseTick / 9)
			}
		}
	}
}

func TestGuardOutagesRaiseNoTimeout(t *testing.T) {
	e := newScene(t, 3, leaseTiming)
	e.begin()
	for _, length := range []time.Duration{leaseTimeout, leaseTick, 2 * leaseTick, 4 * leaseTick} {
		e.expectNoElection(func() { e.cutAllLinks(length) })
		for _, s := range e.servers {
			if got := s.life.board.Status().LeaderTimeout; got != leaseTimeout {
				t.Fatalf("after an outage of %v, %s waits for %v", length, s.name, got)
			}
		}
	}
}

// A client that an outage has disconnected has time to return, whether or not the leader's lease has lapsed.
func TestGuardOutageExpiresNoSession(t *testing.T) {
	for name, timing := range map[string]func(*plan){"lapse": leaseTiming, "no lapse": longLeaderTimeout} {
		for _, length := range []time.Duration{7 * leaseTick / 4, 9 * leaseTick / 4, 7 * leaseTick / 2} {
			t.Run(fmt.Sprint(name, "/", length), func(t *testing.T) {
				e := newScene(t, 3, leaseTiming, timing)
				var conns []*sceneConn
				for _, s := range e.begin() {
					c := e.dial(s, 2*leaseTick, nil).granted()
					c.pingEvery(c.Timeout / 3)
					conns = append(conns, c)
				}
				e.cutAllLinks(length)
				e.pass(conns[0].Timeout * 9 / 10)
				for _, c := range conns {
					c.moveTo(c.s).get("/").succeeds()
				}
			})
		}
	}
}

// The old leader gets its first election link of the term to a member that has since helped to elect a successor.
func TestGuardFirstHeartbeatConfirmsNoSession(t *testing.T) {
	for _, idle := range []time.Duration{0, 1900 * time.Millisecond} {
		for linked := time.Second; linked <= 2600*time.Millisecond; linked += 200 * time.Millisecond {
			e := newScene(t, 3, leaseTiming, func(p *plan) { p.leaderTimeout = 4 * leaseTimeout })
			s := e.begin()
			e.kill(s[0])
			e.restart(s[2])
			e.awaitLeader(s[2], s[1])
			e.pass(leaseSync)
			c := e.dial(s[2], 2*leaseTick, nil).granted()
			e.clock.After(idle, func() { c.pingEvery(c.Timeout / 10) })
			began := e.now()
			e.silence(s[2])
			s[1].kill("is killed")
			s[1].start()
			s[0].start()
			e.awaitAnyLeader(s[:2]...)
			e.clock.After(max(linked-(e.now()-began), 0), func() {
				e.net.Heal(s[0].name, s[2].name)
				e.net.Heal(s[2].name, s[0].name)
			})
			e.within(leaseSync, c.isClosed)
			e.pass(leaseSync)
			e.expectNoViolation("F5")
		}
	}
}
