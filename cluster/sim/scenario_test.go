package sim

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

// TestScenarios runs ensembles to which one kind of thing happens again and again.
func TestScenarios(t *testing.T) {
	slowtest.Mark(t)
	runs := uint64(1)
	if *longFlag {
		runs = 6
	}
	for _, profile := range slices.Concat(faultProfiles, laterFaultProfiles) {
		t.Run(profile.name, func(t *testing.T) {
			var all Stats
			for seed := range runs {
				r := Run(Options{Seed: 1000 + seed, Moves: 300, tune: profile.tune})
				all.Add(r.Stats)
				if r.Property != "" {
					t.Fatalf("seed %d violates %s: %s\n%s", r.Seed, r.Property, r.Reason, strings.Join(r.Events, "\n"))
				}
			}
			t.Log(all.String())
		})
	}
}
