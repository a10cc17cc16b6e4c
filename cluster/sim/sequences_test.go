package sim

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

var (
	sequenceLength = flag.Int("sequences", 1, "number of steps up to which TestMembershipSequences runs all sequences")
	sequenceSample = flag.Int("sequences.sample", 0, "instead, run this many random sequences of that length")
	sequenceSeed   = flag.Uint64("sequences.seed", 1, "seed of the sample")
	sequenceOnly   = flag.String("sequences.only", "", "instead, run the sequence with this name, and print the servers' logs")
	sequenceFile   = flag.String("sequences.journal", "", "file that keeps the results, so that an interrupted enumeration resumes")
	rolloutSeeds   = flag.Uint64("rollouts", 3, "number of seeds of TestListRollouts")
)

// route is an origin and the steps from it.
type route struct {
	origin origin
	steps  []step
}

func (r route) String() string {
	names := []string{r.origin.String()}
	for _, s := range r.steps {
		names = append(names, s.name)
	}
	return strings.Join(names, "/")
}

func (r route) then(s step) route { return route{r.origin, append(slices.Clone(r.steps), s)} }

// routeEnd is the result of a route.
type routeEnd struct {
	route
	state   [sha256.Size]byte
	next    []step // that apply; none after a violation
	outcome string
	problem string // "" unless the outcome is "failed"
}

// travel takes the steps, and then follows the advice.
func (r route) travel(log io.Writer) routeEnd {
	q, a := newSequence(r.origin, log), routeEnd{route: r, outcome: "intended voters"}
	for _, s := range r.steps {
		if !q.failed() {
			q.trace.say("operator", "takes the step %s", s.name)
			s.take(q)
		}
	}
	if !q.failed() {
		q.checkQuorums()
		a.state, a.next = sha256.Sum256([]byte(q.state())), slices.DeleteFunc(operatorSteps(), func(s step) bool { return !s.applies(q) })
	}
	if !q.failed() && !q.asIntended() {
		a.outcome = "intended voters after the advice"
		if last := len(r.steps) - 1; !q.enabled && last >= 0 && isEdit(r.steps[last]) && q.leader() != nil {
			q.fail(editCounts, "the voters are %q instead of the first %d, and %v serve", q.voters(), q.intended, q.names((*server).serving))
		}
		q.followAllAdvice()
	}
	if acknowledged := q.told; !q.failed() && !(&faultTrial{incident: incident{operator: q.operator}}).keeps(acknowledged) {
		q.fail(heldWriteKept, "the acknowledged write %v is lost", acknowledged)
	}
	q.checkGuarantees()
	for _, s := range q.machines {
		s.kill("is killed")
	}
	if q.failed() {
		a.outcome, a.next, a.problem = "failed", nil, fmt.Sprintf("-sequences.only %v violates %s: %s", r, q.property, q.reason)
	}
	return a
}

// isEdit reports whether a step follows the procedure in the manual.
func isEdit(s step) bool {
	verb, how, _ := strings.Cut(s.name, "-")
	return slices.Contains([]string{"more", "fewer", "move"}, verb) && (how == "singly" || how == "together")
}

// travelAll runs routes on all CPUs, and reports each problem at once. It begins with the last ones, whose origins are the most complex.
func travelAll(t *testing.T, routes []route, log io.Writer) []routeEnd {
	t.Helper()
	return travelWith(t, routes, func(r route) routeEnd { return r.travel(log) })
}

// travelWith is travelAll with another source of the results.
func travelWith(t *testing.T, routes []route, travel func(route) routeEnd) []routeEnd {
	t.Helper()
	var finished atomic.Int64
	ends, work := make([]routeEnd, len(routes)), make(chan int)
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := range work {
				ends[i] = travel(routes[i])
				if ends[i].problem != "" {
					t.Error(ends[i].problem)
				}
				if n := finished.Add(1); n%1000 == 0 {
					t.Logf("%d of %d runs", n, len(routes))
				}
			}
		})
	}
	for i := range slices.Backward(routes) {
		work <- i
	}
	close(work)
	workers.Wait()
	return ends
}

// TestMembershipSequences tries every sequence of an operator's steps up to a length. After each step no two quorums are disjoint, no
// acknowledged write is lost, and the ensemble has the intended voters or names a step that leads there. Sequences that arrive in the same
// state (sequence.state) have the same future, so only the first of them is continued. This runs all sequences of three:
//
//	go test ./cluster/sim -run TestMembershipSequences -sequences 3 -timeout 0 -v
func TestMembershipSequences(t *testing.T) {
	slowtest.Mark(t)
	outcomes := map[string]int{}
	report := func(a routeEnd, sequences int) { outcomes[a.outcome] += sequences }
	switch {
	case *sequenceOnly != "":
		report(travelAll(t, []route{parseRoute(t, *sequenceOnly)}, os.Stdout)[0], 1)
	case *sequenceSample > 0:
		sampleRoutes(t, report)
	default:
		enumerateRoutes(t, report)
	}
	for _, outcome := range slices.Sorted(maps.Keys(outcomes)) {
		t.Logf("sequences: %d %s", outcomes[outcome], outcome)
	}
}

// TestMembershipRegressions runs the longer sequences that have failed.
func TestMembershipRegressions(t *testing.T) {
	for _, name := range []string{
		"3/more-singly/old-file-on-few",
		"3/own-line-on-one",
		"1/more-cut-off",
		"5/recover/more-singly/more-singly",
		"3/fewer-stopped-first/more-together/more-singly",
		"3+reconfig/add/move-singly/old-file-together",
		"5+reconfig+generated/add/move-singly/old-file-singly",
		"5+reconfig/recover/add/toggle-singly/more-together",
		"5/recover/move-singly/recover/restart-together",
		"3+reconfig/recover/move-together/more-together/restart-together",
		"1+reconfig+generated/add/more-together/more-singly/toggle-together",
		"5+reconfig+generated/move-singly/fewer-singly/old-file-singly/fewer-together",
		"5+reconfig+generated/move-singly/fewer-stopped-first/fewer-singly/old-file-singly",
	} {
		travelAll(t, []route{parseRoute(t, name)}, nil)
	}
}

func enumerateRoutes(t *testing.T, report func(a routeEnd, sequences int)) {
	t.Helper()
	travel := func(r route) routeEnd { return r.travel(nil) }
	if *sequenceFile != "" {
		travel = openRouteJournal(t, *sequenceFile, travel).travel
	}
	var routes []route
	var weights []int // the number of sequences that each route stands for
	for _, g := range origins() {
		routes, weights = append(routes, route{origin: g}), append(weights, 1)
	}
	// The results of a step from a state are kept, because a longer sequence may return to that state.
	type transition struct {
		from [sha256.Size]byte
		step string
	}
	known, keys := map[transition]routeEnd{}, make([]transition, len(routes))
	for i, r := range routes {
		keys[i].step = r.String()
	}
	for length := 0; length <= *sequenceLength; length++ {
		var missing []route
		var missingKeys []transition
		for i, key := range keys {
			if _, done := known[key]; !done {
				missing, missingKeys = append(missing, routes[i]), append(missingKeys, key)
			}
		}
		for i, a := range travelWith(t, missing, travel) {
			known[missingKeys[i]] = a
		}
		arrived, sums := keys, weights
		routes, keys, weights = nil, nil, nil
		first := map[[sha256.Size]byte]int{} // index of a state's first step in the next round
		for i, key := range arrived {
			a := known[key]
			report(a, sums[i])
			if _, seen := first[a.state]; !seen && len(a.next) > 0 {
				first[a.state] = len(routes)
				for _, s := range a.next {
					routes, keys, weights = append(routes, a.then(s)), append(keys, transition{a.state, s.name}), append(weights, 0)
				}
			}
			for n := range a.next {
				weights[first[a.state]+n] += sums[i]
			}
		}
		t.Logf("length %d: %d runs, %d states", length, len(missing), len(first))
	}
}

func sampleRoutes(t *testing.T, report func(a routeEnd, sequences int)) {
	t.Helper()
	r := rand.New(rand.NewPCG(*sequenceSeed, 0))
	var routes []route
	for range *sequenceSample {
		routes = append(routes, route{origin: pick(r, origins()...)})
	}
	for range *sequenceLength + 1 {
		ends := travelAll(t, routes, nil)
		routes = nil
		for _, a := range ends {
			report(a, 1)
			if len(a.next) > 0 {
				routes = append(routes, a.then(pick(r, a.next...)))
			}
		}
	}
}

func parseRoute(t *testing.T, name string) (r route) {
	t.Helper()
	names := strings.Split(name, "/")
	for _, g := range origins() {
		if g.String() == names[0] {
			r.origin = g
		}
	}
	for _, name := range names[1:] {
		for _, s := range operatorSteps() {
			if s.name == name {
				r = r.then(s)
			}
		}
	}
	if r.String() != name {
		t.Fatalf("there is no sequence %q", name)
	}
	return r
}
