package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// playFar runs a test in a farScene, and judges the clients' history afterward.
func playFar(t *testing.T, play func(e *farScene), tune ...func(*plan)) {
	t.Helper()
	e := newFarScene(1, tune...)
	e.t = t
	defer func() {
		if problem := e.finish(); problem != "" {
			t.Errorf("%s\n%s", problem, lastLines(e.log.String(), 30))
		}
	}()
	if e.problem == "" {
		play(e)
	}
}

// takes requires a condition to become true after a number of round trips between members.
func (e *farScene) takes(what string, trips int, done func() bool) {
	began := e.now()
	e.expect(what, sceneSync, done)
	if took := e.now() - began; int(took/roundTrip) != trips || took%roundTrip > roundTrip/10 {
		e.problemf("it takes %v until %s, but %d round trips take %v", took, what, trips, time.Duration(trips)*roundTrip)
	}
	e.pass(2 * roundTrip)
}

func TestFollowerCommitSavesARoundTrip(t *testing.T) {
	without := func(id messages.ServerID) func(*plan) {
		return func(p *plan) {
			p.followerCommit = keyOnAllButOne
			p.withoutKey = id
		}
	}
	for _, c := range []struct {
		name  string
		tune  func(*plan)
		trips int
	}{
		{"all have the key", without(0), 1},
		{"the follower lacks it", without(1), 2},
		{"the third voter lacks it", without(2), 1},
		{"the leader lacks it", without(3), 2},
		{"four voters", func(p *plan) { p.voters = 4 }, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			playFar(t, func(e *farScene) {
				conn := e.residents[e.follower]
				e.takes("a write succeeds", c.trips, conn.set("/n", "").succeeded)
				e.takes("a write is rejected", c.trips, conn.create("/n").ended)
				e.takes("a sync succeeds", c.trips, conn.sync().succeeded)
				e.takes("a linearizable read succeeds", c.trips, conn.get("/n").succeeded)
				e.takes("a session is granted", c.trips, e.connect(e.follower, nil, nil).usable)
				e.takes("a session is continued", c.trips, e.connect(e.follower, e.residents[e.third], nil).usable)
				e.takes("the observer's write succeeds", 2, e.residents[e.observer].set("/n", "").succeeded)
			}, c.tune, func(p *plan) { p.linearizable = true })
		})
	}
}

// The leader has offered a write that no follower can log. Requests that need no disk must not wait for it, also after a follower has
// rejoined.
func TestOpenOfferBlocksNoRead(t *testing.T) {
	faults := map[string]func(e *farScene){
		"full": func(e *farScene) { e.fill(e.follower, e.third) },
		"full, and the link breaks": func(e *farScene) {
			e.fill(e.follower, e.third)
			e.pass(sceneTick)
			e.breakLink(e.follower)
			e.pass(sceneSync)
		},
		"full, and the follower restarts": func(e *farScene) {
			e.fill(e.follower, e.third)
			e.pass(sceneTick)
			e.powerOff(e.follower)
			e.follower.start()
			e.pass(sceneSync)
		},
		"hung": func(e *farScene) {
			e.follower.setDiskFault(diskFault{hung: true})
			e.third.setDiskFault(diskFault{hung: true})
			e.residents[e.observer].set("/", "")
		},
	}
	for name, fault := range faults {
		for _, local := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/local=", local), func(t *testing.T) {
				playFar(t, func(e *farScene) {
					offered := arrival[*messages.Offer](e.scene, e.follower, false)
					fault(e)
					e.expect("the write is offered", sceneSync, offered)
					const bound = 4 * roundTrip
					e.expect("a backup is taken", bound, e.backup())
					former := e.residents[e.leader]
					for _, s := range e.servers {
						if local {
							former = nil
						}
						c := e.connect(s, former, nil)
						former = c
						e.expect(s.name+" grants the session", bound, c.usable)
						if c.usable() {
							e.expect(s.name+" answers a linearizable read", bound, c.get("/n").succeeded)
						}
					}
				}, func(p *plan) {
					p.linearizable = true
					p.localSessions = local
					p.localUpgrading = local
				})
			})
		}
	}
}

// The third voter cannot log, so the commit of an answered write needs the follower, whose Ack is lost with its link.
func TestRejoinSettlesAnOffer(t *testing.T) {
	playFar(t, func(e *farScene) {
		epoch := epochOf(e.leader)
		e.fillUnnoticed(e.third)
		e.hold(e.follower, "Ack")
		e.takes("the write succeeds", 1, e.residents[e.follower].set("/n", "").succeeded)
		e.breakLink(e.follower)
		e.expectWrites("after the link has broken", sceneSync/2, e.follower, e.leader)
		if epochOf(e.leader) != epoch {
			e.problemf("the term has ended")
		}
	})
}

// A follower that has lost its directory is repaired although the third voter's disk is full.
func TestRepairBesideAFullDisk(t *testing.T) {
	playFar(t, func(e *farScene) {
		e.room = e.plan.segmentBytes / 2 // enough to admit a directory
		e.expect("the third disk is full", sceneSync, e.fill(e.third))
		e.pass(3 * sceneTick) // the leader learns of it
		e.hold(e.follower, "Ack")
		e.residents[e.follower].set("/n", "")
		e.pass(2 * roundTrip)
		e.powerOff(e.follower)
		e.follower.wipe()
		e.follower.start()
		e.expectWrites("after the follower has restarted", recoveryBound, e.follower, e.leader)
	})
}

// Two syncs prove that the session was alive at the first (server/client/lease.go), even if no heartbeat lies between them. The sessions
// act at all phases of the leader's heartbeats and expiry buckets.
func TestSyncsOfAPairedFollowerExtendTheSession(t *testing.T) {
	const timeout = 10 * time.Second
	for phase := time.Duration(0); phase < shippedTick; phase += shippedTick / 8 {
		playFar(t, func(e *farScene) {
			c := e.dial(e.follower, timeout, nil).granted()
			e.pass(timeout/2 + phase)
			leaseEnd := e.now() + timeout
			c.sync().succeeds()
			c.sync().succeeds()
			e.powerOff(e.follower)
			e.pass(leaseEnd - e.now() - 2*time.Millisecond)
			e.expect("the session continues within its lease", sceneSync, e.connect(e.leader, c, nil).usable)
		}, func(p *plan) { p.tick = shippedTick })
	}
}

// Under load some offer is always open, and the followers are ahead of the leader.
func TestDigestsAreComparedUnderLoad(t *testing.T) {
	const interval = 5 * time.Second
	for _, differs := range []bool{false, true} {
		e := newFarScene(1)
		e.hooks = append(e.hooks, func(a *recorder, ctx actor.Context) bool {
			if m, ok := ctx.Message().(*messages.TreeDigest); ok && differs && a.s == e.follower && a.kind == "learner" {
				m.Sum++
			}
			return false
		})
		var writes []*sceneCall
		for end := e.now() + interval + time.Second; e.now() < end; e.pass(oneWay / 2) {
			writes = append(writes, e.residents[e.third].set("/n", ""))
		}
		if found := strings.Contains(e.log.String(), "digest mismatch"); found != differs {
			t.Errorf("the digests differ: %v; a mismatch is reported: %v", differs, found)
		}
		e.pass(2 * roundTrip)
		if slices.ContainsFunc(writes, func(c *sceneCall) bool { return !c.succeeded() }) {
			t.Error("a write has not succeeded")
		}
		e.takes("a later write succeeds", 1, e.residents[e.third].set("/n", "").succeeded)
		if problem := e.finish(); problem != "" && !differs {
			t.Error(problem)
		}
	}
}
