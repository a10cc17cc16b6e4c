package chaos

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/server/servertest"
)

// heldFault is a fault that lasts while the health status is checked. The first member is the leader.
type heldFault struct {
	name   string
	voters int
	brief  bool // it is run by default
	disk   bool // the members run in the test's process, because the disk of a process cannot hang
	// stopFollower prefers the stop of a follower. The default is the leader, because only its stop needs an election.
	stopFollower bool
	inject       func(e *servertest.Ensemble, m []*servertest.Member)
}

type memberList = []*servertest.Member

// heldFaults are the cases of TestStatusIsTrue. A case without inject is a healthy ensemble.
var heldFaults = []heldFault{
	{name: "healthy", voters: 3, brief: true},
	{name: "healthy with five voters", voters: 5},
	{name: "healthy standalone server", voters: 1},
	{name: "follower killed", voters: 3, inject: func(_ *servertest.Ensemble, m memberList) { m[1].Kill() }},
	{name: "leader of five killed", voters: 5, inject: func(_ *servertest.Ensemble, m memberList) { m[0].Kill() }},
	{name: "majority killed", voters: 3, inject: func(_ *servertest.Ensemble, m memberList) { m[1].Kill(); m[2].Kill() }},
	{name: "leader paused", voters: 3, inject: func(_ *servertest.Ensemble, m memberList) { m[0].Pause() }},
	{name: "majority paused", voters: 3, inject: func(_ *servertest.Ensemble, m memberList) { m[1].Pause(); m[2].Pause() }},
	{name: "leader isolated", voters: 3, inject: func(e *servertest.Ensemble, m memberList) { e.Isolate(m[0]) }},
	{name: "leader mute", voters: 3, inject: func(e *servertest.Ensemble, m memberList) { e.Drop(m[0], m[1]); e.Drop(m[0], m[2]) }},
	{name: "all isolated", voters: 3, inject: func(e *servertest.Ensemble, m memberList) { e.Isolate(m[0]); e.Isolate(m[1]) }},
	{name: "link to the leader cut", voters: 3, stopFollower: true, inject: cutLink(0, 1)},
	{name: "link between followers cut", voters: 3, inject: cutLink(1, 2)},
	{name: "two of five partitioned", voters: 5, inject: func(e *servertest.Ensemble, m memberList) {
		for _, other := range m[2:] {
			e.Partition(m[0], other)
			e.Partition(m[1], other)
		}
	}},
	{name: "disk of the leader hung", voters: 3, disk: true, stopFollower: true, inject: hangDisks(0)},
	{name: "disk of a follower hung", voters: 3, disk: true, stopFollower: true, inject: hangDisks(1)},
	{name: "disks of a majority hung", voters: 3, disk: true, inject: hangDisks(1, 2)},
	{name: "disk of a standalone server hung", voters: 1, disk: true, inject: hangDisks(0)},
}

func cutLink(a, b int) func(*servertest.Ensemble, memberList) {
	return func(e *servertest.Ensemble, m memberList) { e.Partition(m[a], m[b]) }
}

func hangDisks(indexes ...int) func(*servertest.Ensemble, memberList) {
	return func(_ *servertest.Ensemble, m memberList) {
		for _, i := range indexes {
			m[i].Disk().Hang()
		}
	}
}

// concurrentCases limits the ensembles of TestStatusIsTrue that run at the same time.
const concurrentCases = 6

// TestStatusIsTrue checks L4 with guarantees.CheckStatus: while a fault is held, the answers of every member must agree with probe writes,
// and with the effect of a stop that they declare harmless. The flag -faults selects cases by name.
func TestStatusIsTrue(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	if target(t); !strict() {
		t.Skip("ZooKeeper has no health status")
	}
	seed, slots := startSeed(t), make(chan struct{}, concurrentCases)
	for i, f := range heldFaults {
		if !sized(f.brief, *onlyFlag == "" || slices.Contains(strings.Split(*onlyFlag, ","), f.name)) {
			continue
		}
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			slots <- struct{}{}
			t.Cleanup(func() { <-slots })
			// Each attempt selects the same stop, so that a retry cannot avoid a false approval.
			servertest.RetrySlower(t, 2*time.Second, func(syncLimit time.Duration) error {
				return f.check(t, syncLimit, rand.New(rand.NewPCG(seed, uint64(i))))
			})
		})
	}
}

// check starts an ensemble, injects the fault and checks the answers. Members that are stalled may notice a fault late or give up a healthy
// peer, so an error counts as too slow if the machine has stalled for a round of questions. Any other error is a false status.
func (f heldFault) check(t *testing.T, syncLimit time.Duration, random *rand.Rand) error {
	const ticks = 5
	o := servertest.Options{Voters: f.voters, Faults: true, Keys: servertest.Keys(
		fmt.Sprint("tickTime=", syncLimit.Milliseconds()/ticks), fmt.Sprint("syncLimit=", ticks), "initLimit=25", "minSessionTimeout=",
	)}
	if !f.disk {
		o.Program = target(t)
	}
	e := servertest.Start(t, o)
	stalls := servertest.NewStallMeter(t, syncLimit/2)
	leader := e.Leader()
	if f.inject != nil {
		f.inject(e, append(memberList{leader}, e.Running(leader)...))
	}
	d := newDeployment(t, e, 2*syncLimit)
	defer d.close()
	counts := map[string]int{}
	err := guarantees.CheckStatus(d, guarantees.StatusOptions{
		Detection: 3 * syncLimit, Interval: syncLimit / 2, Recovery: 10 * syncLimit, Healthy: f.inject == nil,
		StopLeader: !f.stopFollower, Rand: random, Count: func(event string) { counts[event]++ },
	})
	for _, event := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%2d %s", counts[event], event)
	}
	if err == nil && counts["ready"]+counts["not ready"] == 0 {
		err = fmt.Errorf("no member has responded: %v", counts)
	}
	return stalls.Excuse(err)
}
