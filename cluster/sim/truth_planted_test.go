package sim

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/server/feature"
)

// brokenStatus has bugs in the facts that a server reports about itself. Each comes with a fault that exposes it.
var brokenStatus = []struct {
	name      string
	voters    int
	reason    string                      // part of the checker's report
	fault     func(w *World, s []*server) // the first server is the leader
	misreport func() func(*server, *feature.Env)
}{
	{"a stalled disk is not reported", 1, "no write", hangLeader, hideStalls},
	{"a lost election link is not reported", 3, "but no write has committed", cutFollowers, hideLostLinks},
	{"a member stays ready without a leader", 3, "is ready, but", isolateLeader, keepLastView},
}

// The checker of L4 finds each bug from the answers and the probe writes, in a run that passes without the bug.
func TestPlantedBugsInStatus(t *testing.T) {
	for _, c := range brokenStatus {
		t.Run(c.name, func(t *testing.T) {
			if w := runHeldFault(c.voters, c.fault, c.misreport()); w.property != statusIsTrue || !strings.Contains(w.reason, c.reason) {
				t.Errorf("with the bug, the run violates %q: %s", w.property, w.reason)
			}
			if w := runHeldFault(c.voters, c.fault, nil); w.failed() {
				t.Errorf("without the bug, the run violates %s: %s", w.property, w.reason)
			}
		})
	}
}

// newCalmWorld returns an ensemble that serves and has no faults.
func newCalmWorld(voters int) *World {
	w := newWorld(Options{Seed: 1, Tail: 1, tune: func(p *plan) {
		p.drawLiveness(rand.New(rand.NewPCG(1, 1)))
		p.voters, p.observers, p.spares, p.reconfig, p.readOnly = voters, 0, 0, false, false
	}})
	w.calm()
	return w
}

// runHeldFault checks the status of a healthy ensemble, injects one fault, and checks the status again, with a stop of the leader.
func runHeldFault(voters int, fault func(*World, []*server), misreport func(*server, *feature.Env)) *World {
	w := newCalmWorld(voters)
	d := &deployment{World: w, wait: w.pass, misreport: misreport}
	d.check(guarantees.StatusOptions{Detection: w.statusDetection(), Healthy: true})
	if leader := slices.IndexFunc(w.servers, (*server).leads); !w.failed() {
		fault(w, slices.Concat(w.servers[leader:], w.servers[:leader]))
	}
	d.check(guarantees.StatusOptions{Detection: w.statusDetection(), Rand: w.rand, StopLeader: true})
	for _, s := range w.servers {
		s.kill("is killed at the end of the run") // this ends the goroutines of blocked turns
	}
	return w
}

func hangLeader(_ *World, s []*server) { s[0].setDiskFault(diskFault{hung: true}) }

func cutFollowers(w *World, s []*server) { w.net.Partition([]string{s[1].name}, []string{s[2].name}) }

func isolateLeader(w *World, s []*server) {
	w.net.Partition([]string{s[0].name}, []string{s[1].name, s[2].name})
}

func hideStalls() func(*server, *feature.Env) {
	return func(_ *server, env *feature.Env) {
		env.Runtime = &engine.Runtime{World: env.Runtime.World, Metrics: env.Runtime.Metrics}
	}
}

func hideLostLinks() func(*server, *feature.Env) {
	return func(_ *server, env *feature.Env) {
		now := env.Board.Status()
		env.Board = &cluster.StatusBoard{}
		env.Board.PutPeer(now.PeerStatus)
		env.Board.PutLeader(now.LeaderStatus)
		env.Board.PutPhase(now.Phase)
		for _, id := range now.Members.Voters() {
			env.Board.PutContact(id, cluster.Contact{Up: true})
		}
	}
}

func keepLastView() func(*server, *feature.Env) {
	last := map[*server]*actors.View{}
	return func(s *server, env *feature.Env) {
		if view := env.View(); view != nil {
			last[s] = view
		}
		env.View = func() *actors.View { return last[s] }
	}
}
