//go:build unix

package workload

import (
	"math"
	"slices"

	"github.com/troupekeeper/troupe/bench/wire"
)

// This file derives from a workload what its phases will do, without running them.

// rate returns the average rate, or 0 for a closed loop.
func (a *activitySpec) rate() float64 { return (a.rateFrom + a.rateTo) / 2 }

// rate returns the sum of the activities' average rates.
func (ph *phaseSpec) rate() (sum float64) {
	for _, a := range ph.activities {
		sum += a.rate()
	}
	return sum
}

// roundSize returns the sum of the counts of steps, or of the weights of a mix.
func (a *activitySpec) roundSize() (sum float64) {
	for _, n := range a.perRound {
		sum += n
	}
	return sum
}

// share returns the fraction of the activity's operations that have one of the kinds.
func (a *activitySpec) share(kinds ...kind) (sum float64) {
	for _, k := range kinds {
		sum += a.perRound[k]
	}
	return sum / a.roundSize()
}

// operations returns how many operations the activity starts at most. It is infinite if only the server's speed limits them, and has a
// fraction if the phase ends between two operations.
func (ph *phaseSpec) operations(a *activitySpec) float64 {
	n := math.Inf(1)
	if a.repeat > 0 {
		if n = float64(a.repeat) * float64(a.group.count); a.weight == 0 {
			n *= a.roundSize()
		}
	}
	if a.rate() > 0 && ph.duration > 0 {
		n = min(n, a.rate()*ph.duration.Seconds())
	}
	return n
}

// secondsFor returns the time that the schedule of an open loop allots to its first n operations.
func (ph *phaseSpec) secondsFor(a *activitySpec, n float64) float64 {
	if n <= 0 {
		return 0
	}
	slope := 0.0
	if ph.duration > 0 {
		slope = (a.rateTo - a.rateFrom) / ph.duration.Seconds()
	}
	return 2 * n / (a.rateFrom + math.Sqrt(max(0, a.rateFrom*a.rateFrom+2*slope*n)))
}

// minSeconds returns the time that the phase takes with an infinitely fast server.
func (ph *phaseSpec) minSeconds() (seconds float64) {
	for _, a := range ph.activities {
		switch {
		case a.repeat == 0:
			return ph.duration.Seconds()
		case a.rate() > 0:
			seconds = max(seconds, ph.secondsFor(a, ph.operations(a)-1))
		}
		seconds = max(seconds, a.rampUp.Seconds()*(1-1/float64(a.group.count)))
	}
	return seconds
}

// schedule returns the expected number of operations of the given kinds in the phase's open loops, and the time allotted to them.
func (ph *phaseSpec) schedule(kinds []kind) (count, seconds float64) {
	for _, a := range ph.activities {
		if a.rate() > 0 {
			count += a.share(kinds...) * ph.operations(a)
			seconds = max(seconds, ph.secondsFor(a, ph.operations(a)))
		}
	}
	return count, max(seconds, ph.minSeconds())
}

// maxOperations returns an upper bound for the number of operations of the given kinds that the phase's activities start.
func (ph *phaseSpec) maxOperations(kinds []kind) (count float64) {
	if slices.Equal(kinds, []kind{opCreate}) { // a delete becomes a create if the client has no node
		kinds = []kind{opCreate, opDelete}
	}
	for _, a := range ph.activities {
		switch n, share := math.Ceil(ph.operations(a)), a.share(kinds...); {
		case share == 0:
		case a.weight > 0:
			count += min(n, n*share+6*math.Sqrt(n*share)+1) // six standard deviations
		default:
			count += min(n, (n+float64(a.group.count)*a.roundSize())*share) // each client can be in the middle of a round
		}
	}
	return count
}

// eachOp visits the operations that the activity can send, including the parts of multis but not reactions. share is the operation's
// average number per operation of the activity.
func (a *activitySpec) eachOp(visit func(o *opSpec, share float64)) {
	round := a.roundSize()
	for _, o := range a.ops {
		if share := float64(o.count*o.weight) / round; share > 0 {
			visit(o, share)
			for _, part := range o.parts {
				visit(part, share*float64(part.count))
			}
		}
	}
}

func (ph *phaseSpec) createsEphemerals() (found bool) {
	for _, a := range ph.activities {
		a.eachOp(func(o *opSpec, _ float64) { found = found || o.mode&wire.Ephemeral != 0 })
	}
	return found
}

// kindSet has one bit per kind.
type kindSet uint32

func (s kindSet) has(k kind) bool { return s&(1<<k) != 0 }

// consequences returns for each phase the kinds that it can measure besides the operations of its activities: handshakes, restored
// watches, events and reactions.
func (w *Workload) consequences() map[*phaseSpec]kindSet {
	all := map[*phaseSpec]kindSet{}
	onData, onChildren := map[*treeSpec]kindSet{}, map[*treeSpec]kindSet{} // by the watches so far
	var onEnd, onReconnect kindSet
	for _, ph := range w.phases {
		for _, a := range ph.activities {
			a.eachOp(func(o *opSpec, _ float64) {
				if !o.watch {
					return
				}
				effects := kindSet(1 << opEvent)
				for _, reaction := range o.reactions {
					effects |= 1 << reaction.kind
				}
				if o.kind != opList {
					onData[o.tree] |= effects
				}
				if o.kind == opList || o.recursive || o.kind == opAddWatch && len(o.tree.fanout) == 0 {
					onChildren[o.tree] |= effects
					onEnd |= effects
				}
				onReconnect = 1 << opSetWatches
			})
		}
		for _, a := range ph.activities {
			if a.connect {
				all[ph] |= 1 << opConnect
			}
			a.eachOp(func(o *opSpec, _ float64) {
				switch o.kind {
				case opSet:
					all[ph] |= onData[o.tree]
				case opCreate, opDelete:
					all[ph] |= onChildren[o.tree]
				case opClose, opExpire:
					all[ph] |= 1<<opConnect | onEnd
				case opReconnect:
					all[ph] |= 1<<opConnect | onReconnect
				}
			})
		}
	}
	return all
}
