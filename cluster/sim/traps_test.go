package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

// TestTriggers: each moment occurs, each fault is injected, and all invariants hold.
func TestTriggers(t *testing.T) {
	slowtest.Mark(t)
	everything := func(p *plan) {
		p.reconfig, p.changeEvery, p.triggerEvery, p.stepCost = true, 10, 15, 0
		p.triggerMoments = slices.Concat(moments, membersMoments)
		for _, s := range triggeredFaults {
			p.triggerFaults = append(p.triggerFaults, s.name)
		}
	}
	var all Stats
	var seeds []uint64
	if !*longFlag { // The search starts with seeds that have reached everything. A change to the protocol's messages can make it longer.
		seeds = []uint64{2000, 2001, 2002, 2004, 2021, 2023, 2024, 2030, 2032, 2037, 2043}
	}
	for seed := uint64(2000); seed < 2200; seed++ {
		if !slices.Contains(seeds, seed) {
			seeds = append(seeds, seed)
		}
	}
	for i, seed := range seeds {
		r := Run(Options{Seed: seed, Moves: 400, tune: everything})
		all.Add(r.Stats)
		if r.Property != "" {
			t.Fatalf("seed %d violates %s: %s\n%s", r.Seed, r.Property, r.Reason, strings.Join(r.Events, "\n"))
		}
		if len(unreached(&all)) == 0 {
			t.Logf("%d runs\n%s", i+1, all.String())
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
