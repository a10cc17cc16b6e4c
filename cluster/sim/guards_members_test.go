package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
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

// voters returns the number of voters that clients read in the configuration node.
func (c *sceneConn) voters() int {
	c.e.t.Helper()
	m, err := messages.ParseMembership(string(c.read(messages.ConfigPath).Data))
	if err != nil {
		c.e.t.Fatal(err)
	}
	return len(m.Voters())
}

// expectService fails the test unless a server accepts a session and a write soon.
func (e *scene) expectService(s *server, why string) {
	e.t.Helper()
	e.pass(2 * sceneSync)
	if !s.serving() {
		e.t.Fatalf("%s refuses clients, although %s", s.name, why)
	}
	e.open(s).set("/", "").succeeds()
}

// A follower has stored a proposed membership, but the leader fails before the transaction is in any other log. The follower leads next,
// and must not put that membership into effect.
func TestGuardReconfigurationThatWasNeverLogged(t *testing.T) {
	e := newScene(t, 3, withReconfig)
	s := e.begin()
	other, next, leader := s[0], s[1], s[2]
	c := e.open(leader)
	e.pass(sceneTick)
	e.net.Stall(leader.name, other.name)
	next.setDiskFault(diskFault{hung: true})
	c.reconfig("", fmt.Sprint(leader.id))
	e.pass(50 * time.Millisecond)
	e.kill(leader)
	e.pass(50 * time.Millisecond)
	next.setDiskFault(diskFault{})
	e.awaitLeader(next, other)
	if n := e.open(next).voters(); n != 3 {
		t.Fatalf("the configuration has %d voters", n)
	}
	e.rejoin(leader)
	leader.start()
	e.awaitLeader(next, s...)
	e.kill(other)
	e.expectService(next, "two of the three voters in its configuration node are running")
}

// A follower receives a reconfiguration in the history of a new leader, which fails before it has sent the membership. The follower leads
// next, commits the transaction, and must put its membership into effect.
func TestGuardReconfigurationThatWasOnlyLogged(t *testing.T) {
	e := newScene(t, 5, withReconfig)
	s := e.begin()
	witness, second, removed, third, first := s[0], s[1], s[2], s[3], s[4]
	c := e.open(first)
	e.pass(sceneTick)
	e.net.Stall(first.name, removed.name)
	e.net.Stall(first.name, third.name)
	acks := lose[*messages.Ack](e)
	c.reconfig("", fmt.Sprint(first.id, ",", removed.id))
	e.pass(10 * time.Millisecond)
	e.kill(first)
	acks.end()
	memberships, ends := lose[*messages.ProposedMembers](e), lose[*messages.NewLeader](e)
	e.until("the second leader has sent its history", func() bool { return ends.count == 3 })
	e.pass(10 * time.Millisecond)
	e.kill(second)
	memberships.end()
	ends.end()
	e.awaitLeader(third, witness)
	if n := e.open(third).voters(); n != 3 {
		t.Fatalf("the configuration has %d voters", n)
	}
	e.kill(removed)
	e.expectService(third, "two of the three voters in its configuration node are running")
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
	e.kill(s[0])
	e.expectService(leader, "three of its four voters are running")
}
