package sim

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// delayCreates is a stage that holds each batch with a create for a fixed time.
type delayCreates struct {
	env   *custom.Env
	delay time.Duration
}

func (s *delayCreates) Handle(batch []custom.Item) []custom.Item {
	held := append([]custom.Item(nil), batch...)
	s.env.After(s.delay, func() []custom.Item { return held })
	return nil
}

// newTrioWithDelay returns an ensemble in which a stage at the given hook point delays creates.
func newTrioWithDelay(t *testing.T, localSessions bool, place stage.Place, delay time.Duration) *trio {
	t.Helper()
	active, err := custom.Spec{
		ID: "delay", Place: place,
		Filter: func(custom.Settings) custom.Filter { return custom.Filter{Ops: []messages.OpCode{messages.OpCreate}} },
		New:    func(env *custom.Env) (custom.Stage, error) { return &delayCreates{env, delay}, nil },
	}.Configure(nil)
	if err != nil {
		t.Fatal(err)
	}
	return newTrio(t, localSessions, active)
}

// reconnect continues a client's session on a server, and waits for the answer.
func (e *trio) reconnect(c *client, s *server) {
	e.t.Helper()
	c.hangUp()
	c.always = s
	e.must("the client has reconnected", func() bool { return c.visit != nil && c.visit.ready })
}

// A write that a stage holds for longer than the session timeout is visible after the reconnect if it has been validated, and is otherwise
// never executed. The reconnect keeps the session.
func TestReconnectWaitsForAHeldWrite(t *testing.T) {
	for name, c := range map[string]struct {
		place       stage.Place
		local, move bool
	}{
		"to another member":                   {place: custom.BeforePrep, move: true},
		"to the same member":                  {place: custom.BeforePrep},
		"a local session":                     {place: custom.BeforePrep, local: true},
		"to another member, after validation": {place: custom.BeforeProposal, move: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newTrioWithDelay(t, c.local, c.place, 3*time.Second)
			client, next := e.connect(e.follower), e.follower
			if c.move {
				next = e.other
			}
			session := client.session
			e.create(client, 1)
			e.pass(100 * time.Millisecond)
			e.reconnect(client, next)
			visible := e.history.at("/n1", next.applied).exists
			e.pass(10 * time.Second)
			if want := c.place == custom.BeforeProposal; visible != want || e.history.at("/n1", never).exists != want || client.session != session {
				t.Errorf("session %v continues as %v at %v, and the node is %+v", session, client.session, next.applied, e.history.at("/n1", never))
			}
			e.write(client, 1, 1)
		})
	}
}

// A reconnect does not wait for the proposals of other sessions.
func TestReconnectWhileWritesAreStuck(t *testing.T) {
	e := newTrio(t, false)
	writer, reader := e.connect(e.leader), e.connect(e.leader)
	session := reader.session
	e.follower.disk.Capacity, e.other.disk.Capacity = 1, 1
	for range 10 {
		e.create(writer, 8<<10)
	}
	e.pass(50 * time.Millisecond)
	e.reconnect(reader, e.follower)
	if reader.session != session || writer.visit == nil || len(writer.visit.asked) == 0 {
		t.Errorf("session %v continues as %v, and the writer's connection is %+v", session, reader.session, writer.visit)
	}
}

// A session leaves a member and returns to it while a transfer has paused the leader's prep stage. The transfer fails, and the write from
// the first connection must not be executed after the one from the second.
func TestReconnectTwiceDuringAFailedTransfer(t *testing.T) {
	e := newTrio(t, false)
	c, other := e.connect(e.follower), e.connect(e.leader)
	e.net.Stall(e.follower.name, e.leader.name)
	e.create(c, 1)
	e.pass(time.Millisecond)
	e.reconnect(c, e.leader)
	e.create(c, 1)
	e.must("the second write is answered", func() bool { return len(c.visit.asked) == 0 })
	c.leave()
	c.connect(e.follower)
	e.net.Stall(e.other.name, e.leader.name)
	e.net.Stall(e.leader.name, e.follower.name)
	e.create(other, 1) // the transfer waits for this write
	e.pass(time.Millisecond)
	e.leader.transferLeadership(e.other.id)
	e.pass(time.Millisecond)
	e.net.Heal(e.follower.name, e.leader.name)
	e.pass(time.Millisecond)
	for _, conn := range e.net.Conns() {
		if conn.From == e.other.name {
			conn.Cut() // the leader cancels the transfer
		}
	}
	e.pass(time.Millisecond)
	e.net.HealAll()
	e.must("the client is back", func() bool { return c.visit.usable() })
	if node := e.history.at("/n1", never); node.exists {
		t.Errorf("the first write was executed: %+v", node)
	}
}
