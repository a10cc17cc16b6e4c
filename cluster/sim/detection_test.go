package sim

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/messages"
)

const sceneLeaderTimeout = 400 * time.Millisecond

func withDetector(p *plan) { p.leaderTimeout = sceneLeaderTimeout }

// silence cuts servers off from the others without closing any connection.
func (e *scene) silence(side ...*server) {
	inside := func(s *server) bool { return slices.Contains(side, s) }
	e.net.Partition(e.names(inside), e.names(func(s *server) bool { return !inside(s) }))
}

// expectNoElection fails the test if a server starts an election during a fault or soon after it.
func (e *scene) expectNoElection(during func()) {
	e.t.Helper()
	searches := func() (n int64) {
		for _, s := range e.servers {
			n += s.life.board.Status().Looking
		}
		return n
	}
	before := searches()
	during()
	e.pass(2 * sceneSync)
	if n := searches() - before; n != 0 {
		e.t.Errorf("servers have left their roles %d times", n)
	}
}

func TestGuardSilentLeaderIsReplacedEarly(t *testing.T) {
	for name, fail := range map[string]func(*scene, *server){
		"suspended": func(_ *scene, s *server) { s.life.process.paused = true },
		"cut off":   func(e *scene, s *server) { e.silence(s) },
	} {
		t.Run(name, func(t *testing.T) {
			e := newScene(t, 3, withDetector, func(p *plan) { p.observers = 1 })
			s := e.begin()
			first, second, observer, own := e.open(s[0]), e.open(s[1]), e.open(s[3]), e.open(s[2])
			fail(e, s[2])
			began := e.now()
			for _, call := range []*sceneCall{first.create("/a"), second.create("/b"), observer.create("/c")} {
				call.succeeds()
			}
			if took := e.now() - began; took > sceneLeaderTimeout+100*time.Millisecond {
				t.Errorf("writes paused for %v of simulated time", took)
			}

			// The old leader finds this read in its socket when it continues.
			read := own.get("/a")
			e.pass(10 * time.Millisecond)
			e.silence(s[2])
			s[2].life.process.resume()
			if read.wait().answered {
				t.Errorf("the old leader has answered a read with %q after it was replaced", read.code)
			}
		})
	}
}

func TestGuardFollowerInTheOldLeadersMinorityIsSilent(t *testing.T) {
	e := newScene(t, 5, withDetector)
	s := e.begin()
	c := e.open(s[3])
	e.silence(s[3], s[4])
	e.awaitAnyLeader(s[:3]...)
	if read := c.get("/").wait(); read.answered {
		t.Errorf("the follower has answered a read with %q after its leader was replaced", read.code)
	}
}

func TestGuardOneSuspicionIsNoElection(t *testing.T) {
	e := newScene(t, 3, withDetector)
	s := e.begin()
	c := e.open(s[0])
	e.expectNoElection(func() {
		e.net.Partition([]string{s[0].name}, []string{s[2].name})
		write := c.create("/a")
		e.pass(sceneSync / 2)
		e.rejoin(s[0])
		write.succeeds()
	})
	if status := s[0].life.board.Status(); status.FalseAlarms != 1 || status.LeaderTimeout != sceneLeaderTimeout {
		t.Errorf("the follower reports %+v, want one false alarm and an unchanged timeout", status.DetectorStatus)
	}
}

func TestGuardPausedMembersBlameNoLeader(t *testing.T) {
	e := newScene(t, 3, withDetector)
	s := e.begin()
	conns := []*sceneConn{e.open(s[0]), e.open(s[2])}
	e.expectNoElection(func() {
		for _, one := range s {
			one.life.process.paused = true
		}
		e.pass(sceneSync / 2)
		for _, one := range s {
			one.life.process.resume()
			e.pass(10 * time.Millisecond)
		}
	})
	for _, c := range conns {
		c.get("/").succeeds()
	}
}

func TestGuardLapseExpiresNoSession(t *testing.T) {
	e := newScene(t, 3, withDetector)
	s := e.begin()
	c := e.dial(s[2], 2*sceneTick, nil).granted()
	s[0].life.process.paused, s[1].life.process.paused = true, true
	e.pass(sceneSync - sceneTick/2)
	s[0].life.process.resume()
	s[1].life.process.resume()
	e.until("the lease is renewed", s[2].serving)
	e.pass(50 * time.Millisecond)
	if next := c.moveTo(s[2]); next.ID != c.ID || epochOf(s[2]) != 1 {
		t.Errorf("the client has session %v in epoch %d, want %v in the first epoch", next.ID, epochOf(s[2]), c.ID)
	}
}

func TestGuardLapseOutlastsARestartOfTheElection(t *testing.T) {
	e := newScene(t, 3, withDetector)
	s := e.begin()
	c := e.open(s[2])
	e.silence(s[2])
	e.awaitAnyLeader(s[:2]...)
	read := c.get("/")
	peer := e.slowDown(s[2]) // so that the restarted actor waits for the membership
	e.panics, s[2].life.armed = true, &armedPanic{kind: "election"}
	e.pass(sceneLeaderTimeout)
	peer.finish()
	if read.wait().answered || s[2].life.armed != nil {
		t.Errorf("the replaced leader has answered: %v; its election actor has failed: %v", read.answered, s[2].life.armed == nil)
	}
}

func TestGuardFalseAlarmsSettle(t *testing.T) {
	e := newScene(t, 3, withDetector)
	leader := e.begin()[2]
	pause := func() {
		leader.life.process.paused = true
		e.pass(3 * sceneLeaderTimeout / 2)
		leader.life.process.resume()
	}
	pause()
	e.pass(sceneSync)
	if leader = e.awaitAnyLeader(e.servers...); leader == e.servers[2] {
		t.Fatal("the first pause has not replaced the leader")
	}
	e.expectNoElection(func() {
		for range 5 {
			pause()
			e.pass(sceneSync)
		}
	})
}

func TestGuardLeaderWithoutElectionLinksStays(t *testing.T) {
	e := newScene(t, 3, withDetector)
	c := e.open(e.begin()[2])
	lose[*messages.Heartbeat](e)
	e.expectNoElection(func() { e.pass(sceneSync) })
	c.get("/").succeeds()
}

// Zab's heartbeats may wait behind large proposals for any time.
func TestGuardBusyLearnerLinksAreNoSilence(t *testing.T) {
	e := newScene(t, 3, withDetector)
	s := e.begin()
	c := e.open(s[2])
	lose[*messages.Ping](e)
	e.hooks = append(e.hooks, func(a *recorder, ctx actor.Context) bool {
		if _, lapsed := ctx.Message().(peer.LeaseLapsed); lapsed {
			t.Errorf("the lease has lapsed on %s", a.s.name)
		}
		return false
	})
	e.pass(3 * sceneLeaderTimeout)
	c.create("/a").succeeds()
	if epoch := epochOf(s[2]); epoch != 1 {
		t.Errorf("the epoch is %d", epoch)
	}
}

func TestGuardMemberWithoutDetectorLeavesItToSyncLimit(t *testing.T) {
	e := newScene(t, 3, withDetector, func(p *plan) { p.withoutDetector = 1 })
	s := e.begin()
	c := e.open(s[2])
	e.silence(s[2])
	e.pass(sceneSync - 2*sceneTick)
	c.get("/").succeeds()
	if state := s[1].life.board.Status().State; state != messages.Following {
		t.Errorf("the follower with a detector is %v", state)
	}
	e.awaitAnyLeader(s[:2]...)
}

// The random runs of failover mode find each bug in the early replacement of a leader.
func TestPlantedBugsInDetection(t *testing.T) {
	slowtest.Mark(t)
	for _, c := range []struct {
		name      string
		report    string
		firstSeed uint64 // a seed that has shown the bug
		bug       interceptor
	}{
		{"one member's suspicion suffices", `^F4: `, 32, echoSuspicions},
		{"a replaced leader keeps answering", `^F2: .* answered`, 72, withoutLease},
	} {
		t.Run(c.name, func(t *testing.T) {
			report := regexp.MustCompile(c.report)
			for seed := c.firstSeed; seed < c.firstSeed+400; seed++ {
				if r := Run(WithFailover(Options{Seed: seed, bug: c.bug})); report.MatchString(r.Property + ": " + r.Reason) {
					t.Logf("seed %d: %s", seed, r.Reason)
					if r = Run(WithFailover(Options{Seed: seed})); r.Property != "" {
						t.Errorf("seed %d violates %s without the bug: %s", seed, r.Property, r.Reason)
					}
					return
				}
			}
			t.Errorf("no seed has a violation that matches %q", c.report)
		})
	}
}

// echoSuspicions makes a server believe that all others share its suspicion.
func echoSuspicions(a *recorder, ctx actor.Context) bool {
	if m, ok := ctx.Message().(*messages.Suspicion); ok && a.kind == "electionpeer" && m.From == a.s.id {
		for _, s := range a.s.w.servers {
			a.l.rt.System.Root.Send(a.l.newest["election"], &messages.Suspicion{From: s.id, Leader: m.Leader, Term: m.Term})
		}
	}
	return false
}

func withoutLease(a *recorder, ctx actor.Context) bool {
	if a.kind == "election" {
		a.Actor.Receive(ctx)
		connection.SetLease(a.l.rt, 0)
		return true
	}
	_, lapsed := ctx.Message().(peer.LeaseLapsed)
	return lapsed
}
