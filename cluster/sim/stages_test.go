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
