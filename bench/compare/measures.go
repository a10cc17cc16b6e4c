//go:build unix

package compare

import (
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
)

// The standard set: what is compared, in which unit, and which way is better.

// Names of the steady loads.
const (
	measureWaitingGets = "get w1 c64"
	measureWaitingSets = "set w1 c64"
	measureSets        = "set w32 c8"
	measureFilledSets  = "set w32 c8, filled tree"
	measureLoneSet     = "set w1 c1, median"
	measureLeaderSet   = "set w1 c1 at the leader, median"
	measureChurn       = "churn c64"
)

// Names of the measures that are not a steady load.
const (
	measureIdleMemory   = "idle session, memory" // only in saved files
	measureIdleCPU      = "idle sessions, server CPU"
	measureFill         = "create w64 c8"
	measureFillMemory   = "znode, memory after fill"
	measureStart        = "start to first read"
	measureLongStart    = "start with a long log"
	measureStartMemory  = "znode, memory after restart"
	measureSnapshot     = "sets during a snapshot, p99"
	measureSnapshotTail = "sets while snapshots come, p99.9"

	measureLarge = "get of 1 MB"
	measureFirst = "200 gets of 1 MB, first answer"

	// Only a pattern that contains largeSetsSize selects this row, because it leaves gigabytes of logs.
	largeSetsSize    = "200 kB"
	measureLargeSets = "set of " + largeSetsSize + " w32 c8"

	// Of the disk: with the file's space written before, and without.
	measureSync        = "fdatasync, median"
	measureSyncGrowing = "fdatasync of a growing file, median"

	// The mix in a closed loop, and in an open one at half of its rate.
	measureMix  = "mix 70/30 w32 c8"
	measureHalf = "mix at half load, p99"
	mixReads    = 70

	// Of ensembles only. The memory is that of all servers together.
	measureMemory        = "memory after the loads"
	measureStorm         = "one set, last watcher told"
	measureSetInSyncs    = "set w1 c1, in fdatasyncs"
	measureLeaderInSyncs = "set at the leader, in fdatasyncs"
	measureOutageAny     = "leader killed: first client writes"
	measureOutageAll     = "leader killed: all clients write"
	measureOutageLongest = "leader killed: longest of the kills"
	measureFrozenAny     = "leader frozen: first client writes"
	measureFrozenAll     = "leader frozen: other members' clients write"
	measureFrozenLongest = "leader frozen: longest of the freezes"
)

// loadMeasure is a steady load and the figure taken from it.
type loadMeasure struct {
	name             string
	scenario         load.Scenario
	window, sessions int
	value            func(*load.Result) float64
	// leader sends all sessions to the server that leads; otherwise they are
	// spread over all, a lone one to a follower.
	leader bool
	// rate, if not 0, makes an open loop.
	rate float64
	// stretch, if not 0, multiplies the measured time.
	stretch int
	// inSyncs names the measure that tells the figure in syncs of the disk.
	inSyncs string
}

func rate(r *load.Result) float64 { return r.PerSecond }

// operationRate counts sessions or events where answers are only a part.
func operationRate(r *load.Result) float64 {
	count, _ := r.Operations()
	return float64(count) / max(r.Seconds, 1e-9)
}

// medianMS is the median in milliseconds, as of how long the last watcher is in the dark.
func medianMS(r *load.Result) float64 { return median(r) / 1000 }

func median(r *load.Result) float64 { return r.Main().P50US }

// mixed is the load of the rows "mix" and of the warm-up. Mixed fails only for an invalid percentage.
var mixed, _ = scenario.Mixed(mixReads)

// loadMeasures are taken from each server in each round, in this order.
func loadMeasures() []loadMeasure {
	return []loadMeasure{
		{name: "get w32 c8", scenario: scenario.Read(), window: 32, sessions: 8, value: rate},
		{name: measureWaitingGets, scenario: scenario.Read(), window: 1, sessions: 64, value: rate},
		{name: measureSets, scenario: scenario.Write(), window: 32, sessions: 8, value: rate},
		{name: measureWaitingSets, scenario: scenario.Write(), window: 1, sessions: 64, value: rate},
		{name: measureMix, scenario: mixed, window: 32, sessions: 8, value: rate},
		{name: "get w1 c1, median", scenario: scenario.Read(), window: 1, sessions: 1, value: median},
		{name: measureLoneSet, scenario: scenario.Write(), window: 1, sessions: 1, value: median},
	}
}

// standaloneMeasures are taken from each server that is alone. The storm has
// that many watchers.
func standaloneMeasures(watchers int) []loadMeasure {
	return append(loadMeasures(), sessionMeasures(watchers)...)
}

// sessionMeasures are about sessions and their watches.
func sessionMeasures(watchers int) []loadMeasure {
	all := []loadMeasure{{name: measureChurn, scenario: scenario.Churn(), window: 1, sessions: 64, value: operationRate}}
	if watchers > 0 {
		all = append(all, loadMeasure{
			name: measureStorm, scenario: scenario.Storm(), window: 1, sessions: watchers + 1, value: medianMS,
		})
	}
	return all
}

// ensembleMeasures are taken from each ensemble in each round: the same, and
// those that tell of several servers.
func ensembleMeasures(watchers int) []loadMeasure {
	all := loadMeasures()
	set := &all[len(all)-1]
	set.inSyncs = measureSetInSyncs
	leader := *set
	leader.name, leader.leader, leader.inSyncs = measureLeaderSet, true, measureLeaderInSyncs
	return append(append(all, leader), sessionMeasures(watchers)...)
}

// halfMeasure is an open loop at half of the rate that the first subject reached
// with the same mix in a closed one. Its figure is the 99th percentile of the
// slower kind of request, in microseconds.
func halfMeasure(peak float64) loadMeasure {
	const half = 0.5
	return loadMeasure{name: measureHalf, scenario: mixed, window: 32, sessions: 8, rate: half * peak, value: slowest99}
}

// slowest99 is the 99th percentile of the slower kind of request.
func slowest99(r *load.Result) (us float64) {
	for _, l := range r.Latency {
		us = max(us, l.P99US)
	}
	return us
}

// unitSyncs is the unit of a latency that is divided by the time of one fdatasync.
const unitSyncs = "syncs"

// reportRow is a row of the table.
type reportRow struct {
	measure string
	unit    string
	// lower says that a lower figure is better.
	lower bool
	// echo is the echo server's measure that limits the row, if any, and bare
	// that of the bare server, which has the name of the row's if this is empty.
	echo, bare string
}

// reportRows lists the rows in the order of the table.
func reportRows() []reportRow {
	return append(distanceRows(atFollower, atLeader), []reportRow{
		{"get w32 c8", "ops/s", false, "echo w32 c8", ""},
		{measureWaitingGets, "ops/s", false, "echo w1 c64", ""},
		{measureSets, "ops/s", false, "", ""},
		{measureLargeSets, "ops/s", false, "", ""},
		{measureWaitingSets, "ops/s", false, "", ""},
		{measureMix, "ops/s", false, "", ""},
		{measureHalf, "us", true, "", ""},
		{"get w1 c1, median", "us", true, "echo w1 c1, median", ""},
		{measureLoneSet, "us", true, "echo w1 c1, median", ""},
		{measureSetInSyncs, unitSyncs, true, "echo w1 c1, median", measureLoneSet},
		{measureLeaderSet, "us", true, "echo w1 c1, median", measureLoneSet},
		{measureLeaderInSyncs, unitSyncs, true, "echo w1 c1, median", measureLoneSet},
		{measureChurn, "sessions/s", false, "", ""},
		{measureStorm, "ms", true, "", ""},
		{measureLarge, "ops/s", false, "", ""},
		{measureFirst, "ms", true, "", ""},
		{measureOutageAny, "ms", true, "", ""},
		{measureOutageAll, "ms", true, "", ""},
		{measureOutageLongest, "ms", true, "", ""},
		{measureFrozenAny, "ms", true, "", ""},
		{measureFrozenAll, "ms", true, "", ""},
		{measureFrozenLongest, "ms", true, "", ""},
		{measureMemory, "MiB", true, "", ""},
		{measureIdleMemory, "KiB", true, "", ""},
		{measureIdleCPU, "% of a core", true, "", ""},
		{measureFill, "ops/s", false, "", ""},
		{measureFilledSets, "ops/s", false, "", ""},
		{measureFillMemory, "B", true, "", ""},
		{measureSnapshotTail, "us", true, "", ""},
		{measureSnapshot, "of calm", true, "", ""},
		{measureStartMemory, "B", true, "", ""},
		{measureStart, "s", true, "", ""},
		{measureLongStart, "s", true, "", ""},
	}...)
}
