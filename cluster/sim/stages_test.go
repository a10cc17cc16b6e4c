package sim_test

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster/sim"
)

// TestEnsemblesWithStages runs seeds with a stage that holds items at every hook point, and takes the flags of TestEnsembles.
func TestEnsemblesWithStages(t *testing.T) {
	slowtest.Mark(t)
	runSeeds(t, 3, sim.WithStages)
	o := sim.WithStages(sim.Options{Seed: 1, Moves: 300})
	r := sim.Run(o)
	sameAgain(t, o, &r)
}

// TestStageAbilities runs seeds with stages that reject, count, replace values and write, and takes the flags of TestEnsembles.
func TestStageAbilities(t *testing.T) {
	slowtest.Mark(t)
	runSeeds(t, 4, sim.WithAbilities, 2, 3, 5640461199688)
	o := sim.WithAbilities(sim.Options{Seed: 1, Moves: 300})
	r := sim.Run(o)
	sameAgain(t, o, &r)
}

// In these runs, a stage holds writes and a close that were resubmitted after a change of leader, and the client reconnects.
func TestACloseDoesNotOvertakeAbandonedWrites(t *testing.T) {
	slowtest.Mark(t)
	for _, seed := range []uint64{9000232, 9000789} {
		if r := sim.Run(sim.Placed(sim.WithStages(sim.Options{Seed: seed}), true)); r.Property != "" {
			report(t, &r)
		}
	}
}
