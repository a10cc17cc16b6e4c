package sim

import (
	"fmt"
	"path"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/persistence"
)

// runRecoveryScript runs a script without random faults. Its last server is off, and lacks the newest writes.
func runRecoveryScript(t *testing.T, voters int, script func(*incident)) {
	opts := WithOperator(Options{Seed: 7})
	opts.tune = func(p *plan) {
		*p = plan{
			voters: voters, clients: 1, tick: time.Second, initLimit: 10, syncLimit: 5, commitLogCount: 500, snapshotFactor: 0.33,
			snapCount: 100_000, segmentBytes: 32 << 10, largest: 1, buffer: 64 << 10, busy: 9, faultEvery: 1000, bootstrapExpect: voters,
			delay: 200 * time.Microsecond,
		}
	}
	w := newWorld(opts)
	in := &incident{operator: w.operator}
	startTogether(in.servers)
	in.await("all members serve", time.Minute, in.allServing)
	in.clients = append(in.clients, in.newClient(nil))
	in.writeWithout(in.servers[voters-1:])
	script(in)
	in.await("all members have the same data", time.Minute, in.same)
	if in.failed() {
		t.Errorf("violated %s: %s", w.property, w.reason)
	}
	for _, s := range in.servers {
		s.kill("is killed at the end")
	}
}

func startTogether(servers []*server) {
	for _, s := range servers {
		s.off = false
		s.start()
	}
}

// storeOrder leaves an order on a server's disk, as troupe recover does for a stopped server, and restarts that server.
func (in *incident) storeOrder(at *server) {
	order, mayLose := decideRecovery(at, in.reachable())
	if order == nil {
		in.fail("harness", "recover refuses")
		return
	}
	s := in.chosen(&order.Mark)
	in.noteOrder(order, mayLose)
	s.kill("is stopped for troupe recover")
	stopped, err := persistence.Inspect(s.disk, dataDir, "", func(string) {})
	in.must(err)
	in.must(stopped.OrderRecovery(order))
	in.must(stopped.Close())
	s.start()
}

// Servers 1 and 2 doubt their files, and server 1 is chosen. The files return before the others hear of the recovery, so only the fence
// prevents a second leader. Each member loses power before each step.
func TestRecoveryCrashes(t *testing.T) {
	slowtest.Mark(t)
	for _, asked := range []int{1, 3} {
		for step, reached := 1, true; reached; step++ {
			reached = false
			for victim := 1; victim <= 3; victim++ {
				t.Run(fmt.Sprintf("asked=%d,step=%d,victim=%d", asked, step, victim), func(t *testing.T) {
					runRecoveryScript(t, 3, func(in *incident) { reached = in.crashRecovery(in.servers[asked-1], in.servers[victim-1], step) })
				})
			}
		}
	}
}

// crashRecovery reports whether the recovery has reached the step.
func (in *incident) crashRecovery(asked, victim *server, step int) (reached bool) {
	in.awaitIdle()
	in.stopAll()
	for _, s := range in.servers[:2] {
		s.damaged, s.access.unreadable = true, path.Join(troupeDir, persistence.AcceptedEpochFile)
	}
	startTogether(in.servers)
	in.pass(2 * time.Second)
	in.cutOff(time.Minute, in.servers[0])
	in.commands.beforeRecoveryStep = func(*server) time.Duration {
		step--
		if step == 0 {
			victim.cutPower(true)
		}
		return 0
	}
	if obstacle := in.recoverAt(asked); obstacle != "" {
		in.fail("harness", "recover refuses: %s", obstacle)
	}
	in.pass(time.Second)
	in.commands.beforeRecoveryStep = nil
	for _, s := range in.servers {
		s.access.unreadable = ""
	}
	startTogether(in.servers)
	in.pass(reloadAge)
	if l := in.leader(); l != nil && l != in.servers[0] && in.servers[0].life.board.Status().Recovery != nil {
		in.fail(silenceIsNotDeath, "%s leads the old membership after a recovery", l.name)
	}
	in.awaitAll(true)
	return step <= 0
}

// The lost majority returns after the decision, but cannot reach the election ports of the survivors. Only the recheck can notice that.
func TestRecoveryRechecks(t *testing.T) {
	for _, stored := range []bool{false, true} {
		t.Run(fmt.Sprint("stored=", stored), func(t *testing.T) {
			runRecoveryScript(t, 5, func(in *incident) {
				chosen, asked := in.servers[3], in.servers[4]
				in.stopAll()
				startTogether(in.servers[3:])
				in.pass(2 * time.Second)
				in.cutOff(time.Minute, chosen, asked)
				in.commands.beforeRecoveryStep = func(at *server) time.Duration {
					if at != chosen || in.servers[0].up() {
						return 0
					}
					startTogether(in.servers)
					return 3 * time.Second
				}
				if stored {
					in.storeOrder(asked)
				} else {
					in.recoverAt(asked)
				}
				in.pass(8 * time.Second)
				if in.recovered != 0 || chosen.contents(path.Join(troupeDir, persistence.RecoveryFile)) != nil {
					in.fail(silenceIsNotDeath, "the order was executed or kept although the majority has returned")
				}
				in.awaitAll(false)
			})
		})
	}
}
