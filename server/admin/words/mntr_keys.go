package words

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
)

// mntrCounter, mntrSummary and mntrSet each describe a group of mntr keys that are computed the same way. Every key measures what
// ZooKeeper measures under that name. Keys for events that cannot occur in Troupe are omitted.
type (
	mntrCounter struct {
		key   string
		value func(mntrSources) int64
	}
	mntrSummary struct {
		key      string
		detailed bool  // reports other percentiles in addition to the median
		unit     int64 // divisor that converts to ZooKeeper's unit (milliseconds for times)
		read     func(*engine.Metrics) (all, recent engine.SummaryValues)
	}
	// mntrSet has a summary for each server or namespace.
	mntrSet struct {
		key      string
		detailed bool
		unit     int64
		of       func(*engine.Metrics) *engine.SummarySet
	}
	// mntrSources holds the sources of the values.
	mntrSources struct {
		*engine.Metrics
		status *cluster.Status // all zero on a standalone server
	}
)

// The tables have the keys in the tags of engine.Metrics, and the keys whose values are computed. mntr prints them in this order.
var (
	mntrCounters  = append(counterKeys(), opCounters()...)
	mntrSummaries = summaryKeys()
	mntrSets      = setKeys()
)

func counterKeys() []mntrCounter {
	list := []mntrCounter{
		{"looking_count", func(s mntrSources) int64 { return s.status.Looking }},
		{"sync_processor_request_queued", func(s mntrSources) int64 { return s.SyncBatch.Values().Sum }},
	}
	for _, f := range engine.MetricFields[engine.Counter]() {
		for _, key := range f.MntrKeys {
			list = append(list, mntrCounter{key.Name, func(s mntrSources) int64 { return f.Of(s.Metrics).Load() / f.PerMillisecond }})
		}
	}
	slices.SortFunc(list, func(a, b mntrCounter) int { return cmp.Compare(a.key, b.key) })
	return list
}

func summaryKeys() []mntrSummary {
	list := []mntrSummary{
		once("dbinittime", func(m *engine.Metrics) int64 { return m.StartLoadMs.Load() + m.StartReplayMs.Load() }),
		once("startup_snap_load_time", func(m *engine.Metrics) int64 { return m.StartLoadMs.Load() }),
		once("startup_txns_load_time", func(m *engine.Metrics) int64 { return m.StartReplayMs.Load() }),
		once("startup_txns_loaded", func(m *engine.Metrics) int64 { return m.StartReplayed.Load() }),
	}
	for _, f := range engine.MetricFields[engine.Summary]() {
		read := func(m *engine.Metrics) (all, recent engine.SummaryValues) { return f.Of(m).Values(), f.Of(m).Recent() }
		for _, key := range f.MntrKeys {
			list = append(list, mntrSummary{key.Name, key.Detailed, f.PerMillisecond, read})
		}
	}
	slices.SortFunc(list, func(a, b mntrSummary) int { return cmp.Compare(a.key, b.key) })
	return list
}

// once returns a summary with a single observation, for values that are measured once at startup.
func once(key string, of func(*engine.Metrics) int64) mntrSummary {
	return mntrSummary{key: key, unit: 1, read: func(m *engine.Metrics) (all, recent engine.SummaryValues) {
		v := of(m)
		all = engine.SummaryValues{Min: v, Max: v, Sum: v, Count: 1, Avg: float64(v), P50: v, P90: v, P95: v, P99: v, P999: v}
		return all, all
	}}
}

func setKeys() (list []mntrSet) {
	for _, f := range engine.MetricFields[engine.SummarySet]() {
		for _, key := range f.MntrKeys {
			list = append(list, mntrSet{key.Name, key.Detailed, f.PerMillisecond, f.Of})
		}
	}
	slices.SortFunc(list, func(a, b mntrSet) int { return cmp.Compare(a.key, b.key) })
	return list
}
