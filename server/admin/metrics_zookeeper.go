package admin

import (
	"math"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/server/admin/words"
)

// zooKeeperCollector exports the mntr metrics with the names and units of ZooKeeper's Prometheus provider, so that existing dashboards
// and alerts work. The set of metrics depends on the server's role, so Describe announces none of them.
type zooKeeperCollector struct{ env *words.Environment }

// counterSuffix is what ZooKeeper 3.10 appends to the names of counters. They are exported under both names.
const counterSuffix = "_total"

// Describe implements prometheus.Collector.
func (c *zooKeeperCollector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c *zooKeeperCollector) Collect(ch chan<- prometheus.Metric) {
	list, err := c.env.Measurements()
	if err != nil {
		return // the server is not serving; the troupe_serving metric shows that
	}
	for _, m := range list {
		ch <- zooKeeperMetric(m)
		if m.Counter && !strings.HasSuffix(m.Name, counterSuffix) {
			m.Name += counterSuffix
			ch <- zooKeeperMetric(m)
		}
	}
}

func zooKeeperMetric(m words.Measurement) prometheus.Metric {
	var labels, values []string
	if m.Key != "" {
		labels, values = []string{"key"}, []string{m.Key}
	}
	desc := prometheus.NewDesc(m.Name, m.Name, labels, nil)
	if s := m.Summary; s != nil {
		return summarySeries(desc, s.Count, s.Sum, s.Quantiles, values...)
	}
	kind := prometheus.GaugeValue
	if m.Counter {
		kind = prometheus.CounterValue
	}
	return series(desc, kind, m.Value, values...)
}

// beginPeriods periodically expires old observations from the quantiles of summaries, until stop is called.
func beginPeriods(m *engine.Metrics) (stop func()) {
	ticker, done := time.NewTicker(engine.PeriodSeconds*time.Second), make(chan struct{})
	go func() {
		for {
			select {
			case <-ticker.C:
				m.BeginPeriod()
			case <-done:
				return
			}
		}
	}()
	return sync.OnceFunc(func() { ticker.Stop(); close(done) })
}

// jvmCollector exports memory, thread and garbage collection metrics under the JVM names that ZooKeeper dashboards use
// (metricsProvider.exportJvmInfo). Java-only metrics, such as loaded classes, are omitted.
type jvmCollector struct{}

var (
	jvmUsed      = memoryDescs("jvm_memory", "used", "Memory in use, by area (heap or nonheap).", "area")
	jvmCommitted = memoryDescs("jvm_memory", "committed", "Memory in use or retained by the process for reuse, by area.", "area")
	jvmMax       = memoryDescs("jvm_memory", "max", "The soft memory limit (GOMEMLIMIT), if one is set.", "area")
	jvmPool      = memoryDescs("jvm_memory_pool", "used", "Memory in use, by purpose.", "pool")
	threads      = prometheus.NewDesc("jvm_threads_current", "Operating system threads.", nil, nil)
	garbage      = prometheus.NewDesc("jvm_gc_collection_seconds", "Stop-the-world pauses of the garbage collector.", []string{"gc"}, nil)
)

// memoryDescs describes a gauge under the names of ZooKeeper 3.9 and 3.10.
func memoryDescs(subject, kind, help, label string) []*prometheus.Desc {
	return []*prometheus.Desc{
		prometheus.NewDesc(subject+"_bytes_"+kind, help, []string{label}, nil),
		prometheus.NewDesc(subject+"_"+kind+"_bytes", help, []string{label}, nil),
	}
}

// Describe implements prometheus.Collector.
func (jvmCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range slices.Concat(jvmUsed, jvmCommitted, jvmMax, jvmPool, []*prometheus.Desc{threads, garbage}) {
		ch <- d
	}
}

// jvmPools maps the Go runtime's memory classes to pool names.
var jvmPools = []struct{ name, sample string }{
	{"Heap", "/memory/classes/heap/objects:bytes"},
	{"Heap Unused", "/memory/classes/heap/unused:bytes"},
	{"Stacks", "/memory/classes/heap/stacks:bytes"},
	{"System Stacks", "/memory/classes/os-stacks:bytes"},
	{"Metadata", "/memory/classes/metadata/other:bytes"},
	{"Other", "/memory/classes/other:bytes"},
}

// Collect implements prometheus.Collector.
func (jvmCollector) Collect(ch chan<- prometheus.Metric) {
	gauge := func(descs []*prometheus.Desc, value float64, label string) {
		for _, desc := range descs {
			ch <- series(desc, prometheus.GaugeValue, value, label)
		}
	}
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}, {Name: "/memory/classes/heap/free:bytes"},
		{Name: "/sched/threads/total:threads"},
	}
	for _, p := range jvmPools {
		samples = append(samples, metrics.Sample{Name: p.sample})
	}
	metrics.Read(samples)
	at := func(i int) float64 {
		if samples[i].Value.Kind() != metrics.KindUint64 {
			return 0 // this Go version lacks the metric
		}
		return float64(samples[i].Value.Uint64())
	}
	kept, pools := at(0)-at(1), len(samples)-len(jvmPools)
	heap, unused := at(pools), at(pools+1)
	gauge(jvmUsed, heap, "heap")
	gauge(jvmUsed, kept-at(2)-unused-heap, "nonheap")
	gauge(jvmCommitted, heap+unused+at(2), "heap")
	gauge(jvmCommitted, kept-at(2)-unused-heap, "nonheap")
	if limit := debug.SetMemoryLimit(-1); limit != math.MaxInt64 {
		gauge(jvmMax, float64(limit), "heap")
	}
	for i, p := range jvmPools {
		gauge(jvmPool, at(pools+i), p.name)
	}
	ch <- series(threads, prometheus.GaugeValue, at(3))
	var stats debug.GCStats
	debug.ReadGCStats(&stats)
	ch <- summarySeries(garbage, uint64(stats.NumGC), stats.PauseTotal.Seconds(), nil, "go")
}
