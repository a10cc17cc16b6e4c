package custom

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/engine"
)

const (
	maxMetrics   = 100 // gauges and histograms of one stage
	maxBuckets   = 64
	maxHelpBytes = 512
)

var (
	metricName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,99}$`)
	// defaultBuckets are those of Prometheus' client, which suit durations in seconds.
	defaultBuckets = []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}
)

// Gauge is a metric that can rise and fall. Any goroutine may use it.
type Gauge struct{ bits atomic.Uint64 }

// Set replaces the value.
func (g *Gauge) Set(value float64) { g.bits.Store(math.Float64bits(value)) }

// Add adds delta, which may be negative, to the value.
func (g *Gauge) Add(delta float64) {
	for {
		old := g.bits.Load()
		if g.bits.CompareAndSwap(old, math.Float64bits(math.Float64frombits(old)+delta)) {
			return
		}
	}
}

// Value returns the current value.
func (g *Gauge) Value() float64 { return math.Float64frombits(g.bits.Load()) }

// Histogram is a metric that counts observations in buckets. Any goroutine may use it.
type Histogram struct {
	bounds []float64

	mu     sync.Mutex
	counts []uint64 // by bucket; the last one has no upper bound
	sum    float64
}

// Observe records a value. It ignores NaN and infinite values, which would make the sum useless.
func (h *Histogram) Observe(value float64) {
	if math.IsNaN(value) || math.IsInf(value, 0) {
		return
	}
	bucket, _ := slices.BinarySearch(h.bounds, value)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.counts[bucket]++
	h.sum += value
}

// Values returns the number and the sum of the observations, and for each upper bound the number of observations that do not exceed it.
func (h *Histogram) Values() (count uint64, sum float64, buckets map[float64]uint64) {
	buckets = make(map[float64]uint64, len(h.bounds))
	h.mu.Lock()
	defer h.mu.Unlock()
	for i, bound := range h.bounds {
		count += h.counts[i]
		buckets[bound] = count
	}
	return count + h.counts[len(h.bounds)], h.sum, buckets
}

// Gauge returns the stage's gauge with the given name, and registers it on the first call. It appears in /metrics as
// troupe_custom_<id>_<name>, except while the stage is off, and keeps its value when the stage restarts.
//
// A name starts with a lowercase letter and has at most 100 lowercase letters, digits and underscores. A stage has at most 100 gauges and
// histograms. If the name is invalid or taken, or the limit is reached, the server reports that, and the result works but is not exported.
func (e *Env) Gauge(name, help string) *Gauge {
	return e.metric(Metric{Name: name, Help: help, Gauge: &Gauge{}}, nil).Gauge
}

// Histogram is like Gauge for a histogram. buckets are at most 64 finite upper bounds in ascending order. Without them, the bounds suit
// durations in seconds, from 0.005 to 10. The first call for a name determines its buckets.
func (e *Env) Histogram(name, help string, buckets ...float64) *Histogram {
	err := checkBuckets(buckets)
	if len(buckets) == 0 || err != nil {
		buckets = defaultBuckets
	}
	h := &Histogram{bounds: slices.Clone(buckets), counts: make([]uint64, len(buckets)+1)}
	return e.metric(Metric{Name: name, Help: help, Histogram: h}, err).Histogram
}

func checkBuckets(bounds []float64) error {
	for i, bound := range bounds {
		if i == maxBuckets || math.IsNaN(bound) || math.IsInf(bound, 0) || i > 0 && bound <= bounds[i-1] {
			return fmt.Errorf("the buckets must be at most %d finite numbers in ascending order", maxBuckets)
		}
	}
	return nil
}

// metric returns the registered metric that m describes, or m itself if it is invalid.
func (e *Env) metric(m Metric, err error) Metric {
	if m.Stage = e.ID; err == nil {
		m, err = metricsOf(e.env.Runtime).register(m)
	}
	if err != nil {
		e.report(fmt.Errorf("the metric %.120q of stage %s is not exported: %w", m.Name, e.ID, err))
	}
	return m
}

// Metric is low-level server plumbing. It is a gauge or a histogram that a stage has registered.
type Metric struct {
	Stage, Name, Help string
	Gauge             *Gauge     // nil for a histogram
	Histogram         *Histogram // nil for a gauge
}

// FullName is low-level server plumbing. It returns the name in /metrics. No metric of the server has this prefix.
func (m Metric) FullName() string {
	return "troupe_custom_" + strings.ReplaceAll(m.Stage, "-", "_") + "_" + m.Name
}

// metrics holds the metrics of all stages of a server, because the full names of different stages can be equal.
type metrics struct {
	mu     sync.Mutex
	list   []Metric
	series map[string]Metric // by full name; a histogram also occupies the names of its series
	count  map[string]int    // by stage
}

func metricsOf(rt *engine.Runtime) *metrics {
	return engine.Shared(rt, func() *metrics { return &metrics{series: map[string]Metric{}, count: map[string]int{}} })
}

func (r *metrics) register(m Metric) (Metric, error) {
	if !metricName.MatchString(m.Name) {
		return m, errors.New("a name must start with a lowercase letter, and have at most 100 lowercase letters, digits and underscores")
	}
	full := m.FullName()
	names := []string{full}
	if m.Histogram != nil {
		names = append(names, full+"_bucket", full+"_count", full+"_sum")
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range names {
		switch other, taken := r.series[name]; {
		case !taken:
		case other.Stage == m.Stage && other.Name == m.Name && (other.Gauge == nil) == (m.Gauge == nil):
			return other, nil
		default:
			return m, fmt.Errorf("the name %s already belongs to the metric %s of stage %s", name, other.Name, other.Stage)
		}
	}
	if r.count[m.Stage] == maxMetrics {
		return m, fmt.Errorf("a stage can have at most %d gauges and histograms", maxMetrics)
	}
	if m.Help = strings.ToValidUTF8(strings.Clone(m.Help[:min(len(m.Help), maxHelpBytes)]), ""); m.Help == "" {
		m.Help = "A metric of the custom stage " + m.Stage + "."
	}
	for _, name := range names {
		r.series[name] = m
	}
	r.count[m.Stage]++
	r.list = append(r.list, m)
	return m, nil
}

// MetricsOf is low-level server plumbing. It returns the gauges and histograms of a server's stages.
func MetricsOf(rt *engine.Runtime) []Metric {
	r := metricsOf(rt)
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.list)
}
