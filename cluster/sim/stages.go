package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
)

// holdingStage is a custom stage that passes all items, some of them after a delay, and panics occasionally.
type holdingStage struct {
	env     *custom.Env
	rand    *rand.Rand
	maxHold time.Duration
	held    []custom.Item
}

// Handle implements custom.Stage.
func (s *holdingStage) Handle(batch []custom.Item) []custom.Item {
	if s.rand.IntN(200) == 0 {
		panic("injected panic in a custom stage")
	}
	s.held = append(s.held, batch...)
	return s.releaseSome()
}

func (s *holdingStage) releaseSome() []custom.Item {
	n := s.rand.IntN(len(s.held) + 1)
	released := s.held[:n:n]
	if s.held = s.held[n:]; len(s.held) > 0 {
		s.env.After(time.Duration(s.rand.Int64N(int64(s.maxHold))), s.releaseSome)
	}
	return released
}

// holdingStages returns a holdingStage for each of the hook points.
func holdingStages(seed uint64, maxHold time.Duration, places ...stage.Place) (stages []stage.Custom) {
	for _, place := range places {
		active, err := custom.Spec{
			ID: fmt.Sprintf("s%d", place), Place: place, Policy: custom.PassOn, Subtrees: true,
			New: func(env *custom.Env) (custom.Stage, error) {
				return &holdingStage{env: env, rand: rand.New(rand.NewPCG(seed, uint64(place))), maxHold: maxHold}, nil
			},
		}.Configure(nil)
		if err != nil {
			panic(err) // the specification is constant
		}
		stages = append(stages, active)
	}
	return stages
}

// unrelatedStage starts the ids of the stages that unrelatedStages returns.
const unrelatedStage = "unrelated"

// unrelatedStages returns a stage for each of the hook points. Its filter selects a subtree that no client uses.
func unrelatedStages(places ...stage.Place) (stages []stage.Custom) {
	for _, place := range places {
		active, err := custom.Spec{
			ID: fmt.Sprintf("%s%d", unrelatedStage, place), Place: place, Policy: custom.PassOn, Subtrees: true,
			Filter: func(custom.Settings) custom.Filter { return custom.Filter{Paths: []string{"/unused/subtree"}} },
			New: func(*custom.Env) (custom.Stage, error) {
				return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
			},
		}.Configure(nil)
		if err != nil {
			panic(err) // the specification is constant
		}
		stages = append(stages, active)
	}
	return stages
}

// drawFeatures gives every fourth run a stage that holds items.
func (w *World) drawFeatures(seed uint64) {
	r := rand.New(rand.NewPCG(seed, 20))
	if r.IntN(4) == 0 && w.stages == nil {
		place := pick(r, custom.BeforeRequest, custom.BeforePrep, custom.BeforePrep, custom.BeforeProposal, custom.BeforeReply)
		w.stages = holdingStages(seed, pick(r, 20*time.Millisecond, 300*time.Millisecond), place)
		w.stats.add("run with a stage at " + place.String())
	}
}
