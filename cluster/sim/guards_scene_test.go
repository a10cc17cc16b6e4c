package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// Some conditions of a failover matter only after a sequence of faults that random runs hardly ever produce. Each test whose name starts
// with TestGuard plays one such sequence, and judges it by what its clients receive. The sequences refer only to the status of servers and
// to the messages between them, so they do not depend on the structure of the peer. The patches in .ci/mutants remove the main conditions.

const (
	sceneTick    = 500 * time.Millisecond
	sceneSync    = 5 * sceneTick  // syncLimit
	sceneTimeout = 40 * sceneTick // of sessions
	sceneHold    = 5 * time.Second
)

// scene is an ensemble in which only the test causes faults and sends requests. The simulation's own checks are off.
type scene struct {
	*World
	t      *testing.T
	log    bytes.Buffer
	hooks  []interceptor
	conns  int
	panics bool // the test makes an actor panic
}

// newScene returns an ensemble that has not started. Among voters with equal histories, the highest id wins an election.
func newScene(t *testing.T, voters int, tune ...func(*plan)) *scene {
	return newSeededScene(t, 1, voters, tune...)
}

// newSeededScene is like newScene. The seed decides the order in which actors run.
func newSeededScene(t *testing.T, seed uint64, voters int, tune ...func(*plan)) *scene {
	e := buildScene(seed, voters, tune...)
	e.t = t
	t.Cleanup(func() {
		if !e.panics && strings.Contains(e.log.String(), "panic") {
			t.Error("an actor has panicked")
		}
		if t.Failed() {
			t.Log(lastLines(e.log.String(), 60))
		}
		e.kill(e.servers...)
	})
	return e
}

// buildScene returns a scene that belongs to no test, so the caller must not use the methods that can fail one.
func buildScene(seed uint64, voters int, tune ...func(*plan)) *scene {
	e := &scene{}
	intercept := func(a *recorder, ctx actor.Context) bool {
		return slices.ContainsFunc(e.hooks, func(hook interceptor) bool { return hook(a, ctx) })
	}
	e.World = newWorld(Options{Seed: seed, serverLog: &e.log, bug: intercept, tune: func(p *plan) {
		*p = plan{
			voters: voters, tick: sceneTick, initLimit: 20, syncLimit: int(sceneSync / sceneTick), holdClients: sceneHold, commitLogCount: 100,
			snapCount: 1000, segmentBytes: 16 << 10, buffer: 1 << 20, delay: 100 * time.Microsecond, observerLog: true,
		}
		for _, f := range tune {
			f(p)
		}
	}})
	return e
}

// begin starts all servers, and returns them in the order of their ids once they serve under the last voter.
func (e *scene) begin() []*server {
	e.t.Helper()
	for _, s := range e.servers {
		s.start()
	}
	e.awaitLeader(e.servers[e.plan.voters-1], e.servers...)
	e.pass(sceneSync) // the first leader's limits and the first election's delays end
	return e.servers
}

// until returns immediately after the step that makes a condition true.
func (e *scene) until(what string, done func() bool) {
	e.t.Helper()
	for end := e.clock.us + time.Minute.Microseconds(); !done(); {
		if !e.step(end) {
			e.t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// within reports whether a condition becomes true in a period of simulated time.
func (e *scene) within(d time.Duration, done func() bool) bool {
	for end := e.clock.us + d.Microseconds(); !done() && e.step(end); {
	}
	return done()
}

func (e *scene) now() time.Duration { return time.Duration(e.clock.us) * time.Microsecond }

// awaitLeader waits until a server leads and the others serve in its epoch.
func (e *scene) awaitLeader(leader *server, others ...*server) {
	e.t.Helper()
	e.until(leader.name+" leads", func() bool {
		return leader.serving() && leadsNow(leader) && !slices.ContainsFunc(others, func(s *server) bool {
			return !s.serving() || s.life.board.Status().Phase != zab.PhaseBroadcast || epochOf(s) != epochOf(leader)
		})
	})
}

// awaitAnyLeader waits until the servers serve under one of them, and returns that one.
func (e *scene) awaitAnyLeader(servers ...*server) *server {
	e.t.Helper()
	e.until("a server leads", func() bool { return slices.ContainsFunc(servers, leadsNow) })
	leader := servers[slices.IndexFunc(servers, leadsNow)]
	e.awaitLeader(leader, servers...)
	return leader
}

func epochOf(s *server) uint32 { return s.life.board.Status().Epoch }

// awaitLooking waits until a server reports that it has no role.
func (e *scene) awaitLooking(s *server) {
	e.t.Helper()
	e.until(s.name+" has no role", func() bool { return s.life.board.Status().State == messages.Looking })
}

// kill ends processes. What they have sent and what has not arrived yet is lost.
func (e *scene) kill(servers ...*server) {
	for _, s := range servers {
		e.resetLinks(s, e.servers...)
		s.kill("is killed")
	}
}

func (e *scene) restart(s *server) {
	e.kill(s)
	s.start()
}

// resetLinks breaks the connections between a server and others. Both sides notice that even on a path that the test has stalled to hold
// messages back. For a crash behind a partition, use server.kill.
func (e *scene) resetLinks(s *server, others ...*server) {
	for _, c := range e.net.Conns() {
		for _, o := range others {
			if (c.From == s.name && c.To == o.name) || (c.From == o.name && c.To == s.name) {
				c.Cut()
			}
		}
	}
}

// isolate cuts a server off from the others, which all notice immediately. Its clients still reach it.
func (e *scene) isolate(s *server) {
	e.resetLinks(s, e.servers...)
	e.net.Partition([]string{s.name}, e.names(func(o *server) bool { return o != s }))
}

// rejoin ends every stall between a server and the others.
func (e *scene) rejoin(s *server) {
	for _, o := range e.servers {
		e.net.Heal(s.name, o.name)
		e.net.Heal(o.name, s.name)
	}
}

// arrival returns a condition that becomes true when a server's learner is about to handle its next message of the type T. If lost is true,
// that message is lost, so the test must then break the link.
func arrival[T any](e *scene, s *server, lost bool) func() bool {
	arrived := false
	e.hooks = append(e.hooks, func(a *recorder, ctx actor.Context) bool {
		if _, ok := ctx.Message().(T); !ok || arrived || a.s != s || a.kind != "learner" {
			return false
		}
		arrived = true
		return lost
	})
	return func() bool { return arrived }
}

// loss is a fault that loses all messages of one type between servers.
type loss struct {
	count int
	over  bool
}

func (l *loss) end() { l.over = true }

func lose[T any](e *scene) *loss {
	l := &loss{}
	e.hooks = append(e.hooks, func(_ *recorder, ctx actor.Context) bool {
		if _, ok := ctx.Message().(T); !ok || l.over {
			return false
		}
		l.count++
		return true
	})
	return l
}

// slowPeer delays the messages of a peer actor and keeps their order, as a sequence of slow disk operations does. Urgent ones pass.
type slowPeer struct {
	e       *scene
	s       *server
	waiting []any
	over    bool
}

// peerTurn lets a slow peer handle one message.
type peerTurn struct{}

// delayedMessage is the context of such a turn.
type delayedMessage struct {
	actor.Context
	msg any
}

func (c delayedMessage) Message() any { return c.msg }

// slowDown makes a server's peer handle messages only when the test allows it.
func (e *scene) slowDown(s *server) *slowPeer {
	p := &slowPeer{e: e, s: s}
	e.hooks = append(e.hooks, func(a *recorder, ctx actor.Context) bool {
		if _, idle := ctx.Message().(engine.Drained); idle || p.over || a.s != s || a.kind != engine.PeerActor {
			return false
		}
		if fromDisk := fmt.Sprintf("%T", ctx.Message()) == "*cluster.diskJob"; fromDisk || peer.Urgent(ctx.Message()) {
			return false
		}
		if _, ok := ctx.Message().(peerTurn); !ok {
			p.waiting = append(p.waiting, ctx.Message())
			return true
		}
		msg := p.waiting[0]
		p.waiting = p.waiting[1:]
		a.Actor.Receive(delayedMessage{ctx, msg})
		return true
	})
	return p
}

// next lets the peer handle one message, and the other actors react to it. It returns false if no message is waiting.
func (p *slowPeer) next() bool {
	p.e.pass(5 * time.Millisecond)
	if len(p.waiting) == 0 {
		return false
	}
	p.s.life.rt.System.Root.Send(p.s.life.peer, peerTurn{})
	p.e.pass(5 * time.Millisecond)
	return true
}

// advance calls next n times, and reports whether there were enough messages.
func (p *slowPeer) advance(n int) bool {
	for n > 0 && p.next() {
		n--
	}
	p.e.pass(5 * time.Millisecond)
	return n == 0
}

// finish lets the peer work off its messages one by one, and then ends the delay.
func (p *slowPeer) finish() {
	for p.next() {
	}
	p.over = true
}

// atEachMessage plays a test for n = 0, 1, 2 and so on, until the test returns false because there are fewer than n messages.
func atEachMessage(t *testing.T, play func(t *testing.T, n int) (more bool)) {
	for n, more := 0, true; more && !t.Failed(); n++ {
		more = false
		t.Run(fmt.Sprint(n), func(t *testing.T) { more = play(t, n) })
	}
}
