package sim

import (
	"math/rand/v2"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
)

// LongFlag is the flag -long.
var LongFlag = longFlag

// Placed lets the seed choose followerCommit and the distance between the members. If distant is true, the run has both.
func Placed(o Options, distant bool) Options {
	o.placement = placementOf(distant)
	return o
}

func placementOf(distant bool) placement {
	if distant {
		return placedDistantly
	}
	return placedBySeed
}

// DistantFlag is the flag -distant.
var DistantFlag = distantFlag

// WithOperator returns the options of a run with operator actions.
func WithOperator(o Options) Options {
	o.commands = newJoining().commands()
	return o
}

// WithLiveness returns the options of a run with permanent faults. The argument faults is a comma-separated list of names, or "" for all.
func WithLiveness(o Options, faults string) Options {
	o.liveness = &livenessOptions{}
	if faults != "" {
		o.liveness.faults = strings.Split(faults, ",")
	}
	o.tune = func(p *plan) { p.drawLiveness(rand.New(rand.NewPCG(o.Seed, 30))) }
	return o
}

// WithSharedFault returns the options of a run in which most or all disks have the same fault. The argument faults is as in WithLiveness.
func WithSharedFault(o Options, faults string) Options {
	o = WithLiveness(o, faults)
	o.liveness.shared = true
	o.tune = func(p *plan) { p.drawShared(rand.New(rand.NewPCG(o.Seed, 31))) }
	return o
}

// WithFailover returns the options of a run in failover mode.
func WithFailover(o Options) Options {
	o.failover = true
	return o
}

// WithEncoding returns the options of a run with actors.encoding=msgpack.
func WithEncoding(o Options) Options {
	o.encoded = true
	return o
}

// WithStages returns the options of a run with a stage at every hook point.
func WithStages(o Options) Options {
	for place := custom.BeforeRequest; place <= custom.BeforeReply; place++ {
		o.Stages = append(o.Stages, holdingStages(o.Seed, 20*time.Millisecond, place)...)
	}
	return o
}

// WithAbilities returns the options of a run with a worker pool, a codec, a quota and a service.
func WithAbilities(o Options) Options {
	o.abilities = true
	return o
}

// WithGrowth returns the options of a run in which the operator only grows a standalone server. Such runs also have sizes and roles that
// the other procedures do not support.
func WithGrowth(o Options) Options {
	o.tune = func(p *plan) {
		r := rand.New(rand.NewPCG(o.Seed, 20))
		if p.procedures = nil; !p.joins {
			p.voters, p.observers = pick(r, 2, 3, 3, 3, 5), pick(r, 0, 0, 1)
		}
		p.drawGrowth(r)
	}
	return WithOperator(o)
}

// WithProcedures returns the options of a run in which the operator only works on data directories and server.N lines.
func WithProcedures(o Options) Options {
	o.tune = func(p *plan) {
		r := rand.New(rand.NewPCG(o.Seed, 21))
		if p.joins {
			p.joins, p.removeAfter, p.reconfig, p.distrustEmpty = false, 0, r.IntN(2) == 0, r.IntN(2) == 0
		}
		p.procedures, p.growth, p.bootstrapExpect = nil, growth{}, p.voters
		for len(p.procedures) < 3 {
			if next := pick(r, fileProcedures()...); next.fits == nil || next.fits(p) {
				p.procedures = append(p.procedures, next.name)
			}
		}
	}
	return WithOperator(o)
}

// WithLargeWrites returns the options of a run in which writes are handled in steps. The seed selects the other features.
func WithLargeWrites(o Options) Options {
	o.largeWrites, o.failover, o.abilities = true, o.Seed%4 == 1, o.Seed%4 == 2
	if o.Seed%4 == 3 {
		return WithKeeper(o)
	}
	return o
}

// WithHeldRequests returns the options of a run in which flow control often holds requests. The seed selects the other features.
func WithHeldRequests(o Options) Options {
	o.outstandingLimit = 1
	o.abilities = o.Seed%4 == 2
	return o
}

// WithBusyClients returns the options of a run without faults, in which many clients use the full API and Keeper's operations.
// The network is fast and the ticks are short, so that no delay hides an expiry that is slightly early.
func WithBusyClients(o Options) Options {
	o.tune = func(p *plan) {
		withFaults()(p)
		p.fullAPI, p.keeper, p.busy, p.lastCounter = true, true, 8, 0
		p.tick, p.delay, p.jitter, p.diskDelay = 100*time.Millisecond, 200*time.Microsecond, 0, time.Millisecond
	}
	return o
}
