package sim

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// abandon leaves a write of a connection in the network, continues the session at another server, and writes a newer value there.
func (e *scene) abandon(old *sceneConn, next *server) {
	e.t.Helper()
	e.net.Stall(old.host, old.s.name)
	old.set("/", "old")
	old.moveTo(next).set("/", "new").succeeds()
}

// expectOrder delivers the write of an abandoned connection, which must not take effect (G2).
func (e *scene) expectOrder(old *sceneConn) {
	e.t.Helper()
	e.net.Heal(old.host, old.s.name)
	old.pending[0].wait()
	if got := string(e.open(old.s).read("/").Data); got != "new" {
		e.t.Errorf("the node has the value %q, which its session wrote before the value \"new\"", got)
	}
}

// Only the leader and one follower know of a move. The leader fails and the follower restarts, so no list has the move any longer.
func TestGuardMoveThatOnlyARestartedMemberKnew(t *testing.T) {
	e := newScene(t, 3)
	s := e.begin()
	unaware, witness, leader := s[0], s[1], s[2]
	old := e.open(unaware)
	e.net.Stall(leader.name, unaware.name)
	e.abandon(old, witness)
	e.kill(leader)
	e.restart(witness)
	e.awaitLeader(witness, unaware)
	e.expectOrder(old)
}

// The old leader's moves are lost, but it hands the owners of the sessions to its successor. No connection is closed.
func TestGuardSuccessorKnowsTheOwners(t *testing.T) {
	e := newScene(t, 3)
	moves := lose[*messages.SessionMoves](e)
	s := e.begin()
	unaware, successor, leader := s[0], s[1], s[2]
	old, bystander := e.open(unaware), e.open(unaware)
	e.abandon(old, successor)
	moves.end()
	leader.transferLeadership(successor.id)
	e.awaitLeader(successor, s...)
	e.expectOrder(old)
	bystander.create("/n").succeeds()
}

// The same successor fails before it has chosen an epoch. The server that leads the next epoch instead does not know the owners.
func TestGuardAnotherServerThanTheSuccessorLeads(t *testing.T) {
	e := newScene(t, 5)
	moves := lose[*messages.SessionMoves](e)
	s := e.begin()
	unaware, successor, leader := s[0], s[1], s[4]
	old, epoch := e.open(unaware), epochOf(leader)
	e.abandon(old, successor)
	e.pass(sceneTick)
	moves.end()
	told := arrival[*messages.TransferLeadership](e, successor, true)
	leader.transferLeadership(successor.id)
	e.until("the leader has finished", told)
	e.kill(successor)
	e.awaitLooking(unaware)
	e.kill(leader)
	e.awaitLeader(s[3], unaware)
	if got := epochOf(unaware); got != epoch+1 {
		t.Fatalf("epoch %d follows epoch %d", got, epoch)
	}
	e.expectOrder(old)
}

// A member misses the successor's first epoch, in which a session moves. The successor restarts, and leads the epoch after that one without
// any knowledge of the move.
func TestGuardSuccessorLeadsALaterEpoch(t *testing.T) {
	e := newScene(t, 3)
	s := e.begin()
	unaware, successor, leader := s[0], s[1], s[2]
	old := e.open(unaware)
	told := arrival[*messages.TransferLeadership](e, unaware, false)
	leader.transferLeadership(successor.id)
	e.until("the member knows the successor", told)
	e.net.Partition([]string{unaware.name}, []string{successor.name, leader.name})
	e.awaitLeader(successor, leader)
	e.abandon(old, leader)
	e.kill(leader)
	e.restart(successor)
	e.rejoin(unaware)
	e.awaitLeader(successor, unaware)
	e.expectOrder(old)
}

// The successor is passed over, and a session moves under the server that leads instead. When the successor becomes the leader after all,
// the owners that it was handed are outdated, and would make it reject the session's writes.
func TestGuardOwnersFromAnEarlierEpoch(t *testing.T) {
	e := newScene(t, 3)
	s := e.begin()
	other, successor, leader := s[0], s[1], s[2]
	first, waiting := e.open(leader), e.open(successor)
	first.set("/", "first").succeeds()
	told := arrival[*messages.TransferLeadership](e, successor, false)
	leader.transferLeadership(successor.id)
	e.until("the successor has the owners", told)
	e.awaitLooking(other)
	e.isolate(successor)
	e.awaitLeader(leader, other)
	moved := first.moveTo(other)
	synchronized := arrival[*messages.UpToDate](e, successor, true)
	e.rejoin(successor)
	e.until("the successor has the new epoch", synchronized)
	e.kill(leader)
	e.awaitLeader(successor, other)
	moved.set("/", "second").succeeds()
	waiting.create("/n").succeeds()
}

// The reply to a sync proves that the leader knows of the session's previous sync, and leases rely on that. Here the member's report of
// the first sync is lost with its link. The second one is resubmitted on a new link, which then breaks too.
func TestGuardSyncAcrossABrokenLinkExtendsTheSession(t *testing.T) {
	e := newScene(t, 3)
	s := e.begin()
	member, leader := s[0], s[2]
	c := e.open(member)
	e.pass(sceneTimeout / 4)
	e.hooks = append(e.hooks, func(a *recorder, ctx actor.Context) bool {
		if _, ok := ctx.Message().(*messages.Requests); ok && a.s == leader {
			e.net.Stall(member.name, leader.name)
		}
		return false
	})
	leaseEnd := e.now() + sceneTimeout
	c.sync().succeeds()
	second := c.sync()
	e.pass(time.Millisecond)
	e.resetLinks(member, leader)
	e.rejoin(member)
	second.succeeds()
	e.kill(member)
	e.pass(leaseEnd - e.now() - time.Millisecond)
	last := e.dial(leader, sceneTimeout, c)
	if !e.within(sceneTick, func() bool { return last.ID == c.ID }) {
		t.Error("the session has expired during its lease")
	}
}
