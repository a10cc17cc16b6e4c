package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

// Random lists reach random machines, while the network is partitioned at random and machines lose power. At most one leader serves, and
// no acknowledged write is lost. A last list on all machines then takes effect. For further seeds, run
//
//	go test ./cluster/sim -run TestListRollouts -rollouts 500
func TestListRollouts(t *testing.T) {
	slowtest.Mark(t)
	for seed := range *rolloutSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			const founders, machines, steps = 3, 5, 12
			r := rand.New(rand.NewPCG(seed, 0))
			q := newSequence(origin{size: founders}, nil)
			q.switchOnEmpty(q.machines[founders:machines], q.list(machines))
			for range steps {
				q.rollOut(r, founders)
			}
			q.net.HealAll()
			q.edit(machines, true)
			if !q.failed() && !q.asIntended() {
				q.fail(editCounts, "the voters are %q, and the status is:\n%s", q.voters(), statusText(q.machines[0]))
			}
			if told := q.told; !q.failed() && !(&faultTrial{incident: incident{operator: q.operator}}).keeps(told) {
				q.fail(heldWriteKept, "the acknowledged write %v is lost", told)
			}
			if q.failed() {
				t.Errorf("%s: %s", q.property, q.reason)
			}
		})
	}
}

// rollOut writes a random list on some machines. The list names a founder, because one without any data would found another ensemble.
func (q *sequence) rollOut(r *rand.Rand, founders int) {
	some := func(oneIn int) []*server {
		return slices.DeleteFunc(slices.Clone(q.servers), func(*server) bool { return r.IntN(oneIn) == 0 })
	}
	list := ownLineOnly(q.machines[r.IntN(founders)])
	for _, s := range some(2) {
		list = list.With(s.ownLine())
	}
	q.net.HealAll()
	for _, s := range some(pick(r, 2, 5, 100)) {
		q.write(s, list)
		s.cutPower(false)
		q.launch([]*server{s})
		q.pass(time.Duration(r.Int64N(int64(pick(r, 5*time.Millisecond, time.Second)))))
	}
	side := some(2)
	inside := func(s *server) bool { return slices.Contains(side, s) }
	q.net.Partition(q.names(inside), q.names(func(s *server) bool { return !inside(s) }))
	q.pass(15 * time.Second)
	q.checkQuorums()
	if leaders := q.names((*server).leads); len(leaders) > 1 {
		q.fail("leadership", "%v lead", leaders)
	}
	if q.leader() != nil && !q.failed() {
		q.createNodes(1)
	}
}
