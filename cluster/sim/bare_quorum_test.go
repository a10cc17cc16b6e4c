package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// Members stop one by one, during leadership transfers and elections over uneven links, until every remaining member is needed for a
// quorum. Then connections break. No member is silent, so the others must serve again without waiting for initLimit or syncLimit.
func TestBareQuorumServesWithoutWaitingForATimeout(t *testing.T) {
	seeds := []uint64{192, 236, 337, 362, 856} // with these, a needed member leaves a leader that is not established yet
	for seed := uint64(0); seed < 12 || *longFlag && seed < 180; seed++ {
		seeds = append(seeds, seed)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { runBareQuorum(t, seed) })
	}
}

func runBareQuorum(t *testing.T, seed uint64) {
	var log bytes.Buffer
	w := newWorld(Options{Seed: seed, serverLog: &log, tune: func(p *plan) {
		*p = plan{
			voters: 3 + int(seed%3), tick: 2 * time.Second, initLimit: 30, syncLimit: 30, commitLogCount: 100, snapCount: 1000,
			segmentBytes: 64 << 10, buffer: 64 << 10, delay: 100 * time.Microsecond,
		}
	}})
	serving := func() bool { return slices.Equal(w.names((*server).serving), w.names((*server).up)) }
	for _, s := range w.servers {
		s.start()
	}
	w.await("all members serve", w.plan.waitTimeout(), serving)
	delays := map[string]time.Duration{}
	for _, s := range w.servers {
		delays[s.name] = w.between(0, 150*time.Millisecond) * time.Duration(w.rand.IntN(2))
	}
	w.net.Delay = func(_, to string) time.Duration { return w.plan.delay + delays[to] }
	for range (len(w.servers) - 1) / 2 {
		running := slices.DeleteFunc(slices.Clone(w.servers), func(s *server) bool { return !s.up() })
		victim := running[w.rand.IntN(len(running))]
		if i := slices.IndexFunc(running, (*server).leads); i >= 0 && w.rand.IntN(4) > 0 {
			running[i].transferLeadership(running[w.rand.IntN(len(running))].id)
			if w.rand.IntN(2) == 0 {
				victim = running[i]
			}
		}
		w.pass(w.between(0, 500*time.Millisecond))
		victim.kill("is killed")
	}
	for range w.rand.IntN(4) {
		w.pass(w.between(0, time.Second))
		w.breakMany()
	}
	w.pass(3 * time.Second) // a member may still serve in a role that is about to end
	w.await("the other members serve", 7*time.Second, serving)
	if w.failed() {
		t.Error(w.reason)
		for line := range strings.Lines(log.String()) {
			if strings.Contains(line, `"component":"peer"`) {
				t.Log(strings.TrimSpace(line))
			}
		}
	}
}
