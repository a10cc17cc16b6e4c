package sim

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// A member is cut off just after it has synchronized with a new leader, while its peer is slow. Whichever message the peer has reached,
// the clients must not read the member's outdated data (F2).
func TestGuardRoleThatEndsBeforeItServes(t *testing.T) {
	atEachMessage(t, func(t *testing.T, n int) bool {
		e := newScene(t, 5)
		s := e.begin()
		member, next := s[0], s[3]
		reader, writer := e.open(member), e.open(next)
		e.pass(sceneTick)
		synchronized := arrival[*messages.UpToDate](e, member, false)
		e.kill(s[4])
		e.until("the member has the new leader's history", synchronized)
		peer := e.slowDown(member)
		more := peer.advance(n)
		e.isolate(member)
		writer.set("/", "new").succeeds()
		read := reader.get("/")
		peer.finish()
		if read.wait().answered {
			t.Error("a member without a leader has answered a read with outdated data")
		}
		return more
	})
}

// delayTo changes the delay from the leader to a member so gradually that the member never finds its leader silent.
func (e *scene) delayTo(member *server, from, to time.Duration) {
	e.t.Helper()
	delay, links := from, strings.Count(e.log.String(), "link down")
	e.net.Delay = func(_, receiver string) time.Duration {
		if receiver == member.name {
			return delay
		}
		return e.plan.delay
	}
	for delay != to {
		delay += min(max(to-delay, -sceneTick/4), sceneTick/4)
		e.pass(sceneTick / 2)
	}
	e.pass(sceneSync)
	if strings.Count(e.log.String(), "link down") > links {
		e.t.Fatal("the delay has broken a link")
	}
}

// withPatientLeader keeps the leader from dropping a lagging member.
func withPatientLeader(p *plan) { p.initLimit = 200 }

// A member disconnects its clients when it lags, even if its peer is busy, and accepts clients again when it has caught up.
func TestGuardLaggingMember(t *testing.T) {
	e := newScene(t, 3, withPatientLeader)
	member := e.begin()[0]
	c, peer := e.open(member), e.slowDown(member)
	e.delayTo(member, 0, sceneSync+sceneTick)
	if !c.closed {
		t.Error("a member keeps its client although its data is older than syncLimit")
	}
	peer.finish()
	e.delayTo(member, sceneSync+sceneTick, 0)
	e.open(member).read("/")
}

// A member catches up and then lags again before its peer has noticed either. The peer's outdated news must not admit clients.
func TestGuardMemberThatLagsAgain(t *testing.T) {
	e := newScene(t, 3, withPatientLeader)
	member := e.begin()[0]
	peer := e.slowDown(member)
	e.delayTo(member, 0, sceneSync+sceneTick)
	e.delayTo(member, sceneSync+sceneTick, 0)
	e.delayTo(member, 0, sceneSync+sceneTick)
	for peer.next() {
		if member.serving() {
			t.Fatal("a member admits clients although its data is older than syncLimit")
		}
	}
}

// A member without clients fails over too, and accepts clients under the next leader.
func TestGuardLaggingMemberLosesItsLeader(t *testing.T) {
	e := newScene(t, 3, withPatientLeader)
	s := e.begin()
	e.delayTo(s[0], 0, sceneSync+sceneTick)
	e.net.Delay = e.delay
	e.resetLinks(s[0], s...)
	e.kill(s[2])
	e.awaitLeader(s[1], s[0])
	e.open(s[0]).read("/")
}

// Reads continue during a transfer, but only while the data is recent, even if the member's peer is busy.
func TestGuardReadsDuringATransfer(t *testing.T) {
	for name, busy := range map[string]bool{"the member is cut off": false, "its peer is busy": true} {
		t.Run(name, func(t *testing.T) {
			e := newScene(t, 3)
			s := e.begin()
			c, limit := e.open(s[0]), zab.TransferLimit
			if busy {
				e.slowDown(s[0])
				limit = sceneSync + 2*sceneTick
			}
			told := arrival[*messages.TransferLeadership](e, s[0], false)
			s[2].transferLeadership(s[1].id)
			e.until("the member knows the successor", told)
			e.isolate(s[0])
			e.pass(zab.TransferLimit / 2)
			c.get("/").succeeds()
			e.pass(limit - zab.TransferLimit/2 + 10*time.Millisecond)
			if c.get("/").wait().answered {
				t.Error("the member still answers reads")
			}
		})
	}
}

// The timers of a transfer that has succeeded do not affect the successor's term.
func TestGuardServiceAfterATransfer(t *testing.T) {
	e := newScene(t, 3)
	s := e.begin()
	conns := e.openAt(s...)
	s[2].transferLeadership(s[1].id)
	e.pass(2 * sceneHold)
	for _, c := range conns {
		c.set("/", "").succeeds()
	}
}

// A member closes a connection in time for its client to continue the session elsewhere, and no earlier.
func TestGuardHowLongClientsWait(t *testing.T) {
	for name, c := range map[string]struct{ hold, timeout, want time.Duration }{
		"holdClients":      {time.Second, sceneTimeout, time.Second},
		"half the timeout": {sceneHold, 6 * time.Second, 3 * time.Second},
		"no failovers":     {noHold, sceneTimeout, 0},
	} {
		t.Run(name, func(t *testing.T) {
			e := newScene(t, 3, func(p *plan) { p.holdClients = c.hold })
			member := e.begin()[0]
			conn := e.dial(member, c.timeout, nil).granted()
			peer := e.slowDown(member)
			e.isolate(member)
			began := e.now()
			e.pass(time.Millisecond)
			if late := e.dial(member, sceneTimeout, nil); !e.within(10*time.Millisecond, late.isClosed) {
				t.Error("a new client is not sent to another member")
			}
			answered := conn.get("/").wait().answered
			if waited := e.now() - began; answered || waited < c.want-sceneTick || waited > c.want+20*time.Millisecond {
				t.Errorf("the client has waited for %v, want %v; its read was answered: %v", waited, c.want, answered)
			}
			peer.finish()
			e.rejoin(member)
			e.awaitLeader(e.servers[2], member)
			e.open(member)
		})
	}
}

// When a silent leader is noticed, a short session has no safe time left. It may wait for an election only if that can succeed.
func TestGuardShortSessionUnderASilentLeader(t *testing.T) {
	for name, cutOff := range map[string]bool{"the leader hangs": false, "the member is cut off": true} {
		t.Run(name, func(t *testing.T) {
			e := newScene(t, 3)
			s := e.begin()
			c := e.dial(s[0], 2*sceneSync-sceneTick, nil).granted()
			silent := s[2]
			if cutOff {
				silent = s[0]
			}
			e.net.Partition([]string{silent.name}, e.names(func(o *server) bool { return o != silent }))
			e.pass(sceneSync - sceneTick)
			write := c.set("/", "")
			e.awaitLooking(s[0])
			if ended := e.within(sceneTick, write.ended); !ended || write.answered == cutOff {
				t.Errorf("the write has ended: %v, with a reply: %v", ended, write.answered)
			}
		})
	}
}
