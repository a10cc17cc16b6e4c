package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
)

// These tests check both bounds of a session with the shipped timing: a live client keeps its connection (F5), and a dead one loses its
// session (L9).

const shippedTick = 2 * time.Second

func shippedTiming(p *plan) { p.tick, p.leaderTimeout = shippedTick, time.Second }

var sweptTimeouts = []time.Duration{4 * time.Second, 6 * time.Second, 10 * time.Second, 20 * time.Second}

// liveClients connects a busy client and idle ones with each timeout.
func (e *scene) liveClients(members ...*server) (conns []*sceneConn) {
	for _, member := range members {
		for _, timeout := range sweptTimeouts {
			for i, pings := range []time.Duration{10, 3, 3} {
				c := e.dial(member, timeout, nil).granted()
				e.clock.After(time.Duration(i)*timeout/6, func() { c.pingEvery(timeout / pings) })
				conns = append(conns, c)
			}
		}
	}
	return conns
}

func (c *sceneConn) expired() bool {
	return slices.ContainsFunc(c.e.history.entries, func(e entry) bool {
		return e.header.Op == messages.OpCloseSession && e.header.Session == c.ID
	})
}

// dieAfter sends a last ping and leaves the connection open, as a failed machine does. The session must then last for its timeout, and at
// most for the given extra time. The result reports whether both have been checked.
func (c *sceneConn) dieAfter(wait, extra time.Duration) (checked func() bool) {
	e, done := c.e, false
	e.clock.After(wait, c.ping)
	e.clock.After(c.Timeout-time.Millisecond, func() {
		if c.expired() {
			e.t.Errorf("a session of %v at %s has expired early", c.Timeout, c.s.name)
		}
	})
	e.clock.After(wait+c.Timeout+c.Timeout/32+shippedTick+extra, func() {
		done = true
		if !c.expired() {
			e.t.Errorf("a dead session of %v at %s has outlasted its limit", c.Timeout, c.s.name)
		}
	})
	return func() bool { return done }
}

func (e *scene) expectNoViolation(guarantee string) {
	e.t.Helper()
	if found := e.violations(guarantee); len(found) > 0 {
		e.t.Error(found[0])
	}
}

// outages is a series of equal network faults that does not change the leader.
type outages struct {
	links                   string
	voters                  int
	length, period, backoff time.Duration
}

func (o outages) start(e *scene, follower, leader *server) {
	switch o.links {
	case "follower":
		e.silence(follower)
	case "upstream":
		e.net.Stall(follower.name, leader.name)
	case "downstream":
		e.net.Stall(leader.name, follower.name)
	case "all":
		for _, s := range e.servers {
			e.silence(s)
		}
	}
}

func (o outages) play(t *testing.T) {
	e := newScene(t, o.voters, shippedTiming)
	e.net.MaxBackoff = o.backoff
	s := e.begin()
	follower, leader := s[0], s[len(s)-1]
	live := e.liveClients(follower, leader)
	e.pass(3 * time.Second)
	var dead []func() bool
	for _, member := range []*server{follower, leader} {
		for _, timeout := range sweptTimeouts {
			extra := 4 * o.length // one outage delays the last touch, and another the commit; the backoff doubles each
			if o.links == "all" {
				extra += min(3*timeout, 30*time.Second)
			}
			dead = append(dead, e.dial(member, timeout, nil).granted().dieAfter(time.Second, extra))
		}
	}
	e.expectNoElection(func() {
		for slices.ContainsFunc(dead, func(checked func() bool) bool { return !checked() }) {
			o.start(e, follower, leader)
			e.pass(o.length)
			e.net.HealAll()
			e.pass(o.period - o.length)
		}
	})
	length := o.length
	if o.backoff > 0 {
		length += 700 * time.Millisecond // until the election link has been dialed again
	}
	for _, c := range live {
		if length < c.Timeout/2 && !c.get("/").wait().answered {
			t.Errorf("%s has disconnected a session of %v", c.s.name, c.Timeout)
		}
	}
	e.expectNoViolation("F5")
}

func TestGuardOutagesKeepLiveSessionsAndEndDeadOnes(t *testing.T) {
	t.Run("follower", outages{"follower", 3, 4 * time.Second, 12 * time.Second, time.Minute}.play)
	t.Run("all", outages{"all", 3, 3 * time.Second, 12 * time.Second, time.Second}.play)
}

func TestOutageSweep(t *testing.T) {
	slowtest.Mark(t)
	const ms = time.Millisecond
	for l, links := range []string{"follower", "upstream", "downstream", "all"} {
		for i, length := range []time.Duration{1200 * ms, 1900 * ms, 2900 * ms, 4200 * ms, 4900 * ms} {
			for j, period := range []time.Duration{2*length + 1130*ms, 12_070 * ms} {
				for k, backoff := range []time.Duration{0, time.Second, time.Minute} { // none, Linux 6.15, and older kernels
					if !*longFlag && (i+j+k+l)%3 != 0 {
						continue
					}
					o := outages{links, 3 + (i+j+k)%2*2, length, period, backoff}
					t.Run(fmt.Sprintf("%s/%v/every=%v/backoff=%v", links, length, period, backoff), o.play)
				}
			}
		}
	}
}

func TestGuardBulkWriteDisconnectsNoClient(t *testing.T) {
	for name, c := range map[string]struct {
		from, to, distant int
		local             bool
	}{"to a follower": {2, 0, 0, false}, "from a follower": {0, 2, 0, false}, "to an observer": {2, 3, 3, false}, "local": {2, 0, 0, true}} {
		t.Run(name, func(t *testing.T) {
			e := newScene(t, 3, shippedTiming, func(p *plan) { p.observers, p.localSessions = 1, c.local })
			s := e.begin()
			writer, live := e.open(s[c.from]), e.liveClients(s[c.distant])
			writer.create("/a").succeeds()
			e.net.Throttle(s[c.from].name, s[c.to].name, 20_000)
			for range 14 { // seven seconds
				writer.set("/a", strings.Repeat("x", 10_000))
			}
			for range 10 {
				e.pass(time.Second)
				for i := 0; i < len(live); i += 3 {
					if read := live[i].get("/"); !e.within(10*time.Millisecond, read.ended) {
						t.Fatalf("a read of a session of %v has to wait", live[i].Timeout)
					}
				}
			}
			for _, conn := range live {
				conn.get("/").succeeds()
			}
		})
	}
}

// A member that stays cut off disconnects its clients in time, with or without a leader that grants renewals.
func TestGuardCutOffFollowerLetsItsClientsMove(t *testing.T) {
	for _, renewals := range []bool{true, false} {
		e := newScene(t, 3, shippedTiming)
		lose[*messages.LeaseRenewal](e).over = renewals
		s := e.begin()
		live := e.liveClients(s[0])
		e.pass(25 * time.Second)
		if slices.ContainsFunc(live, (*sceneConn).isClosed) {
			t.Fatal("a healthy follower has disconnected a client")
		}
		e.silence(s[0])
		for len(live) > 0 {
			e.until("a client is disconnected", func() bool { return slices.ContainsFunc(live, (*sceneConn).isClosed) })
			i := slices.IndexFunc(live, (*sceneConn).isClosed)
			live[i].moveTo(s[1]).sync().succeeds()
			live = slices.Delete(live, i, i+1)
		}
	}
}

// The follower does not learn of the expiry, because the commit is lost or late. Neither kind of confirmation may revive the session.
func TestGuardLateTouchRenewsNoLease(t *testing.T) {
	e := newScene(t, 3, shippedTiming)
	s := e.begin()
	c := e.dial(s[0], 2*shippedTick, nil).granted()
	e.hooks = append(e.hooks, func(a *recorder, ctx actor.Context) bool {
		_, isCommit := ctx.Message().(*messages.Commit)
		return isCommit && a.s == s[0]
	})
	e.until("the session expires", c.expired)
	c.pingEvery(shippedTick / 10)
	if c.get("/").wait().answered {
		t.Error("the follower has answered an expired session")
	}
}

// A follower repeats touches when it returns to its leader, and when that leader's lease is renewed.
func TestGuardBrokenLinksExtendNoDeadSession(t *testing.T) {
	for _, leaderTimeout := range []time.Duration{time.Second, 0} {
		// The short interval leaves no time for a confirmation, so the last touch is repeated for up to one timeout.
		for interval, extra := range map[time.Duration]time.Duration{2 * shippedTick: 0, shippedTick / 2: sceneTimeout} {
			e := newScene(t, 3, shippedTiming, func(p *plan) { p.leaderTimeout = leaderTimeout })
			s := e.begin()
			c := e.open(s[0])
			for checked := c.dieAfter(0, shippedTick+extra); !checked(); {
				e.pass(interval)
				if extra == 0 && c.closed && !c.expired() {
					t.Fatal("the follower has not kept the connection")
				}
				e.resetLinks(s[0], s[2])
			}
		}
	}
}

func TestGuardRarePingsKeepTheConnection(t *testing.T) {
	for name, tune := range map[string]func(*plan){"renewals": shippedTiming, "no renewals": func(p *plan) { p.withoutDetector = 3 }} {
		e := newScene(t, 3, shippedTiming, tune)
		s := e.begin()
		for _, percent := range []time.Duration{33, 65, 97} {
			c := e.dial(s[0], 2*shippedTick, nil).granted()
			c.pingEvery(c.Timeout * percent / 100)
			e.pass(5 * c.Timeout)
			if !c.get("/").wait().answered {
				t.Errorf("%s: a client that pings after %d%% of its timeout is disconnected", name, percent)
			}
		}
	}
}

func TestGuardPanicOfATrackerLosesNoTouch(t *testing.T) {
	e := newScene(t, 3, shippedTiming)
	s := e.begin()
	c := e.open(s[0])
	e.pass(c.Timeout / 3)
	e.hooks = append(e.hooks, func(_ *recorder, ctx actor.Context) bool {
		if _, isTouch := ctx.Message().(*messages.Touch); isTouch && !e.panics {
			e.panics = true
			panic("planted")
		}
		return false
	})
	c.ping()
	if e.within(c.Timeout, c.expired) || !e.panics {
		t.Errorf("the session has expired: %v; the tracker has panicked: %v", c.expired(), e.panics)
	}
}
