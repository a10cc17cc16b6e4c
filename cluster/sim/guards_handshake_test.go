package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// reconnectAfterKill kills the leader, and returns a new connection to a member that has lost it.
func (e *scene) reconnectAfterKill(leader, member *server, former *sceneConn) *sceneConn {
	e.kill(leader)
	e.until(member.name+" is suspended", func() bool { return !member.serving() })
	return e.dial(member, sceneTimeout, former)
}

// The failed leader's client has seen a transaction that its next member receives only from the new leader.
func TestGuardReconnectWaitsForTheCatchUp(t *testing.T) {
	e := newScene(t, 3)
	s := e.begin()
	behind, leader := s[0], s[2]
	old := e.open(leader)
	e.net.Stall(leader.name, behind.name)
	old.seen = old.create("/n").succeeds().zxid
	moved, fresh := e.reconnectAfterKill(leader, behind, old), e.dial(behind, sceneTimeout, nil)
	moved.granted().get("/n").succeeds()
	fresh.granted().get("/n").succeeds()
}

func TestGuardHeldReconnectOfAClientThatIsAhead(t *testing.T) {
	e := newScene(t, 3)
	s := e.begin()
	old := e.open(s[2])
	old.seen = messages.MakeZxid(epochOf(s[2])+5, 1)
	c := e.reconnectAfterKill(s[2], s[0], old)
	e.until("the member responds", func() bool { return c.Answered() || c.closed })
	if c.Answered() {
		t.Error("a member has answered a client that has seen a later state")
	}
}

// The leader fails at each point of a handshake. A reconnect is answered, and no write of its earlier connection takes effect afterwards,
// even if only the failed leader knew of the move.
func TestGuardHandshakeInFlight(t *testing.T) {
	for n := range 12 {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			e := newScene(t, 3)
			s := e.begin()
			unaware, member, leader := s[0], s[1], s[2]
			old := e.open(unaware)
			e.net.Stall(old.host, unaware.name)
			old.set("/", "old")
			e.net.Stall(leader.name, unaware.name)
			moved, fresh := e.dial(member, sceneTimeout, old), e.dial(member, sceneTimeout, nil)
			e.pass(time.Duration(n) * e.plan.delay)
			e.kill(leader)
			fresh.granted()
			moved.granted().set("/", "new").succeeds()
			e.expectOrder(old)
		})
	}
}

// A leader that was replaced without noticing has validated a session, so no list of the new leader has the move. The leader
// after that one must know of it.
func TestGuardReconnectThatOnlyADeposedLeaderValidated(t *testing.T) {
	e := newScene(t, 3)
	s := e.begin()
	unaware, successor, leader := s[0], s[1], s[2]
	old := e.open(unaware)
	e.net.Stall(old.host, unaware.name)
	old.set("/", "old")
	e.net.Stall(leader.name, unaware.name)
	e.net.Stall(leader.name, successor.name)
	moved := e.dial(leader, sceneTimeout, old)
	e.pass(10 * time.Millisecond)
	e.resetLinks(leader, unaware, successor)
	e.awaitLeader(successor, unaware)
	e.rejoin(leader)
	moved.granted().set("/", "new").succeeds()
	e.kill(successor)
	e.awaitLeader(leader, unaware)
	e.expectOrder(old)
}

// A client gives up a reconnect that waits, before or after its member has sent it to the leader. It must keep its session elsewhere.
func TestGuardAbandonedReconnectDoesNotMoveTheSession(t *testing.T) {
	for _, sent := range []bool{false, true} {
		e := newScene(t, 5)
		s := e.begin()
		slow, successor, leader := s[0], s[3], s[4]
		old := e.open(leader)
		if sent {
			e.net.Stall(slow.name, leader.name)
		} else {
			e.kill(leader)
			e.awaitLooking(slow)
		}
		e.net.Stall(successor.name, slow.name)
		given := e.dial(slow, sceneTimeout, old)
		e.pass(time.Millisecond)
		e.kill(leader)
		e.awaitLooking(slow)
		given.t.Close()
		e.pass(time.Millisecond)
		synchronized := arrival[*messages.UpToDate](e, slow, false)
		e.rejoin(slow)
		e.until("the member has the new epoch", synchronized)
		e.net.Stall(slow.name, successor.name) // whatever the member resubmits arrives after the client's next reconnect
		e.awaitLeader(successor, slow)
		moved := old.moveTo(successor)
		e.rejoin(slow)
		e.pass(sceneTick)
		moved.set("/", "new").succeeds()
	}
}

// A member that reaches no quorum sends a client on immediately, and one whose election hangs does so after a second.
func TestGuardHandshakeIsHeldOnlyBriefly(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		e := newScene(t, 3)
		s := e.begin()
		limit := 10 * time.Millisecond
		if quorum {
			limit += maxHandshakeHold
			lose[*messages.EpochAck](e)
		} else {
			e.kill(s[1])
		}
		e.kill(s[2])
		e.awaitLooking(s[0])
		e.pass(time.Millisecond)
		c := e.dial(s[0], sceneTimeout, nil)
		if !e.within(limit, c.isClosed) || c.Answered() {
			t.Errorf("with a quorum: %v; the handshake was not refused within %v", quorum, limit)
		}
	}
}
