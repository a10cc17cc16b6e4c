package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestTriggers: each moment occurs, each fault is injected, and all invariants hold.
func TestTriggers(t *testing.T) {
	everything := func(p *plan) {
		p.reconfig, p.changeEvery, p.triggerEvery, p.stepCost = true, 10, 15, 0
		p.triggerMoments = slices.Concat(moments, membersMoments)
		for _, s := range triggeredFaults {
			p.triggerFaults = append(p.triggerFaults, s.name)
		}
	}
	var all Stats
	for seed := range uint64(200) {
		r := Run(Options{Seed: 2000 + seed, Moves: 400, tune: everything})
		all.Add(r.Stats)
		if r.Property != "" {
			t.Fatalf("seed %d violates %s: %s\n%s", r.Seed, r.Property, r.Reason, strings.Join(r.Events, "\n"))
		}
		if len(unreached(&all)) == 0 {
			t.Logf("%d runs\n%s", seed+1, all.String())
			return
		}
	}
	t.Errorf("never: %q", unreached(&all))
}

// unreached are the moments and the faults that never occurred.
func unreached(s *Stats) (names []string) {
	for _, on := range slices.Concat(moments, membersMoments) {
		if name := fmt.Sprintf("trigger: when %s", on); s.Counts[name] == 0 {
			names = append(names, name)
		}
	}
	for i := range triggeredFaults {
		if name := "trigger: then " + triggeredFaults[i].name; s.Counts[name] == 0 {
			names = append(names, name)
		}
	}
	return names
}
