package sim

import (
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
)

// WithOperator returns the options of a run with operator actions.
func WithOperator(o Options) Options {
	o.commands = newJoining().commands()
	return o
}

// WithStages returns the options of a run with a stage at every hook point.
func WithStages(o Options) Options {
	for place := custom.BeforeRequest; place <= custom.BeforeReply; place++ {
		o.Stages = append(o.Stages, holdingStages(o.Seed, 20*time.Millisecond, place)...)
	}
	return o
}
