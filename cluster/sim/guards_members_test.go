package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func withReconfig(p *plan) { p.reconfig = true }

func withObserverWithoutLog(p *plan) { p.observers, p.observerLog = 1, false }

// lineAs returns the line of a reconfiguration that gives a server a role.
func lineAs(s *server, role messages.MemberRole) string {
	m := s.ownLine()
	m.Role = role
	return fmt.Sprintf("server.%d=%s", m.ID, m)
}

// An observer without a log replaces the leader as a voter, which also transfers the leadership. Its log must have the earlier writes too.
func TestGuardObserverWithoutALogBecomesAVoter(t *testing.T) {
	e := newScene(t, 3, withReconfig, withObserverWithoutLog)
	s := e.begin()
	leader, promoted := s[2], s[3]
	c := e.open(s[0])
	c.create("/before").succeeds()
	c.reconfig(lineAs(promoted, messages.Participant), fmt.Sprint(leader.id)).succeeds()
	e.awaitAnyLeader(s[0], s[1], promoted)
	c.create("/after").succeeds()
	e.pass(sceneTick)
	e.kill(s...)
	s[0].start()
	promoted.start()
	e.awaitAnyLeader(s[0], promoted)
	c = e.open(promoted)
	c.read("/before")
	c.read("/after")
}

// The leader becomes an observer without a log, and later a voter again. Its log must then have the writes that it has only observed.
func TestGuardLeaderBecomesAnObserverWithoutALog(t *testing.T) {
	e := newScene(t, 3, withReconfig, func(p *plan) { p.observerLog = false })
	s := e.begin()
	demoted := s[2]
	c := e.open(s[0])
	c.reconfig(lineAs(demoted, messages.Observer), "").succeeds()
	e.awaitLeader(e.awaitAnyLeader(s[0], s[1]), demoted)
	c.create("/before").succeeds()
	c.reconfig(lineAs(demoted, messages.Participant), "").succeeds()
	e.pass(sceneSync)
	c.create("/after").succeeds()
	e.pass(sceneTick)
	e.kill(s...)
	s[0].start()
	demoted.start()
	e.awaitAnyLeader(s[0], demoted)
	c = e.open(demoted)
	c.read("/before")
	c.read("/after")
}

// members returns the membership that clients read in the configuration node.
func (c *sceneConn) members() messages.Membership {
	c.e.t.Helper()
	m, err := messages.ParseMembership(string(c.read(messages.ConfigPath).Data))
	if err != nil {
		c.e.t.Fatal(err)
	}
	return m
}

// remove requests the removal of the leader, on the condition that no other reconfiguration precedes it. Only the given follower
// receives the proposal.
func (c *sceneConn) remove(leader, follower *server) *sceneCall {
	c.e.t.Helper()
	r := jute.ReconfigRequest{Leaving: fmt.Sprint(leader.id), ConfigID: int64(c.members().Version)}
	c.e.pass(sceneTick)
	for _, s := range c.e.servers {
		if s != follower {
			c.e.net.Stall(leader.name, s.name)
		}
	}
	return c.send(messages.OpReconfig, r.Append(nil))
}

// expectTrueResult checks that the reply to a removal, if the client gets one, agrees with the membership.
func (e *scene) expectTrueResult(removal *sceneCall, removed *server) {
	e.t.Helper()
	removal.wait()
	e.pass(sceneSync)
	_, listed := e.open(removal.conn.s).members().Member(removed.id)
	if removal.answered && (removal.code == messages.ErrOK) == listed {
		e.t.Errorf("the result of removing %s is %q, but it is a member: %v", removed.name, removal.code.Error(), listed)
	}
}

// A follower has stored a proposed membership, but the leader fails before the transaction is in any other log. The follower leads next.
// If it put that membership into effect, the resubmitted request would be rejected although it has succeeded.
func TestGuardReconfigurationThatWasNeverLogged(t *testing.T) {
	e := newScene(t, 3, withReconfig)
	s := e.begin()
	other, next, leader := s[0], s[1], s[2]
	removal := e.open(other).remove(leader, next)
	next.setDiskFault(diskFault{hung: true})
	e.pass(50 * time.Millisecond)
	e.kill(leader)
	e.pass(50 * time.Millisecond)
	next.setDiskFault(diskFault{})
	e.expectTrueResult(removal, leader)
}

// Followers receive a reconfiguration in the history of a new leader, which fails before it has sent the membership. One of them leads
// next. The request must not be answered from its transaction, because that leader does not know the membership.
func TestGuardReconfigurationThatWasOnlyLogged(t *testing.T) {
	e := newScene(t, 5, withReconfig)
	s := e.begin()
	second, first := s[1], s[4]
	removal := e.open(s[0]).remove(first, second)
	e.pass(10 * time.Millisecond)
	e.kill(first)
	memberships, ends := lose[*messages.ProposedMembers](e), lose[*messages.NewLeader](e)
	e.until("the second leader has sent its history", func() bool { return ends.count == 3 })
	e.pass(10 * time.Millisecond)
	e.kill(second)
	memberships.end()
	ends.end()
	e.expectTrueResult(removal, first)
}

// An observer misses the reconfiguration that makes it a voter, and learns of it only while it synchronizes after a broken link.
func TestGuardObserverLearnsOfItsVoteInAFailover(t *testing.T) {
	e := newScene(t, 3, withReconfig, func(p *plan) { p.observers = 1 })
	s := e.begin()
	leader, promoted := s[2], s[3]
	e.open(promoted)
	e.resetLinks(promoted, leader)
	e.until("the observer has chosen its role", arrival[*messages.LeaderInfo](e, promoted, false))
	e.net.Stall(promoted.name, leader.name)
	e.open(leader).reconfig(lineAs(promoted, messages.Participant), "").succeeds()
	e.rejoin(promoted)
	e.awaitLeader(leader, s...)
	epoch := epochOf(leader)
	e.kill(s[0])
	e.open(leader)
	if epochOf(leader) != epoch {
		t.Error("clients have waited for an election, although three of the four voters were running")
	}
}
