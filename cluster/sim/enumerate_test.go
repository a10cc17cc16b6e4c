package sim

import (
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

var (
	setSize    = flag.Int("sets", 1, "number of faults in each scenario of TestFileFaults")
	setShares  = flag.Uint64("sets.shares", 1, "number of shares into which the scenarios are divided")
	setShare   = flag.Uint64("sets.share", 0, "share to run, modulo -sets.shares")
	setPattern = flag.String("sets.only", "", "regular expression for the names of the scenarios to run")
	setLog     = flag.Bool("sets.log", false, "print the servers' logs")
)

// startOrder has the indexes of the server that lacks the last writes, and of the one that starts last.
type startOrder struct{ behind, late int }

// In the first two orders, the server that is behind can form a quorum with one that has lost writes.
var startOrders = []startOrder{{0, 1}, {2, 0}, {2, 2}}

// faultScenario is one run of TestFileFaults.
type faultScenario struct {
	setup  setup
	order  startOrder
	faults faultSet
}

func (s faultScenario) String() string {
	return fmt.Sprintf("%s/behind%d/late%d/%v", s.setup, s.order.behind+1, s.order.late+1, s.faults)
}

// enumerate returns the scenarios with a number of faults. The reconfigured setup adds only the sets with an outdated zoo.cfg. Triples use
// the first two orders. If the servers differ only in their ids, those orders mirror each other, and each triple runs in one of them.
func (u setup) enumerate(prepared *World, order startOrder, size int) (all []faultScenario) {
	var faults faultSet
	for i, s := range prepared.servers {
		for _, f := range fileFaults(s) {
			faults = append(faults, placedFault{i, f})
		}
	}
	for set := range faults.subsets(size) {
		if u == reconfiguredSetup && size > 1 && set.count("zoo.cfg") == 0 {
			continue
		}
		selected := order != startOrders[2]
		if u == configuredSetup || u == joinedSetup {
			selected = order == startOrders[spread(set.byRole(order))%2]
		}
		if size < 3 || selected {
			all = append(all, faultScenario{u, order, set})
		}
	}
	return all
}

// byRole returns a hash of a set that depends on the servers' places in an order, and not on their ids.
func (set faultSet) byRole(order startOrder) (sum uint64) {
	for _, f := range set {
		sum += hashOf(fmt.Sprint(f.server == order.behind, f.server == order.late), f.target, f.kind)
	}
	return sum
}

// spread makes every bit of a hash depend on all others.
func spread(hash uint64) uint64 { return rand.NewPCG(hash, 0).Uint64() }

// TestFileFaults tries every set of file faults of a size. An operator who follows the advice must lose no acknowledged write that a disk
// still holds, and must always have a next step. enumerate_limits_test.go lists the exceptions. This runs all pairs:
//
//	go test ./cluster/sim -run TestFileFaults -sets 2 -timeout 0 -v
func TestFileFaults(t *testing.T) {
	slowtest.Mark(t)
	only, outcomes := regexp.MustCompile(*setPattern), newStats()
	for _, u := range []setup{standaloneSetup, configuredSetup, reconfiguredSetup, joinedSetup} {
		orders := startOrders
		if u == standaloneSetup {
			orders = []startOrder{{}}
		}
		for _, order := range orders {
			prepared := u.prepare(order.behind)
			if prepared.failed() {
				t.Fatalf("prepare the %s setup: %s: %s", u, prepared.property, prepared.reason)
			}
			for _, s := range u.enumerate(prepared, order, *setSize) {
				if name := s.String(); only.MatchString(name) && spread(hashOf(name))%*setShares == *setShare%*setShares {
					outcomes.add("scenarios")
					outcomes.add("scenarios: " + s.check(t, prepared))
				}
			}
			t.Logf("%d scenarios done after the %s setup", outcomes.Counts["scenarios"], u)
		}
	}
	if len(outcomes.Counts) == 0 {
		t.Error("the flags select no scenario")
	}
	t.Logf("\n%v", &outcomes)
}

// check runs the scenario, and returns its outcome.
func (s faultScenario) check(t *testing.T, prepared *World) string {
	t.Helper()
	var log io.Writer
	if *setLog {
		log = os.Stdout
	}
	w := s.setup.newWorld(hashOf(s.String()), log)
	if spread(hashOf(s.String(), "key"))%2 == 0 {
		w.plan.followerCommit = keyOnAll
	}
	w.continueFrom(prepared)
	trial := &faultTrial{incident: incident{operator: w.operator}}
	trial.inject(s.faults)
	if s.setup == standaloneSetup { // without a second copy, the history continues from what is left
		trial.rewind(trial.held)
	}
	trial.run(s.order.late)
	if !trial.keeps(trial.acknowledged) && trial.steps == 0 {
		w.fail(lossIsReported, "the acknowledged write %v is lost without any step of the operator", trial.acknowledged)
	}
	w.checkGuarantees()
	for _, s := range w.servers {
		s.kill("is killed")
	}
	switch {
	case w.failed():
		if limit := s.unavoidable(trial); limit != "" {
			return "accepted: " + limit
		}
		t.Errorf("-sets %d -sets.only '%v' violates %s: %s", len(s.faults), s, w.property, w.reason)
		return "failed"
	case !trial.keeps(trial.acknowledged):
		return "lost only writes that no disk had"
	case trial.steps > 0:
		return "restored by the operator"
	}
	return "healed"
}

// A failed recovery has fenced two members, so every roll call fails. Those attempts must end, or they would keep recover waiting.
func TestRecoverAfterFutileRollCalls(t *testing.T) {
	fence := fileFault{"unsynced", "created", func(s *server) func() {
		s.putBack(map[string][]byte{path.Join(troupeDir, "unsynced"): nil})
		s.takeAway(path.Join(troupeDir, "acceptedEpoch"))
		return nil
	}}
	faultScenario{configuredSetup, startOrders[0], faultSet{{0, fence}, {1, fence}}}.check(t, configuredSetup.prepare(0))
}

// Without any roster, two empty servers elect each other. The member that has the data must not take that for a leader.
func TestLastRosterIsLost(t *testing.T) {
	for _, order := range startOrders[:2] {
		prepared := configuredSetup.prepare(order.behind)
		for _, s := range configuredSetup.enumerate(prepared, order, 3) {
			if s.faults.count("identity") == 1 && s.faults.count("disks") == 2 {
				s.check(t, prepared)
			}
		}
	}
}
