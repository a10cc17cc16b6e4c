package admin

import (
	"maps"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
)

var stageDescs = struct{ up, shown, refused, held, failures, stuck, counter *prometheus.Desc }{
	up:       metricDesc("stage_up", "1 while a custom stage is working, 0 while it is in a failed state.", "stage"),
	shown:    metricDesc("stage_shown_total", "Items passed to a custom stage.", "stage"),
	refused:  metricDesc("stage_refused_total", "Items rejected by a custom stage or by its failure policy.", "stage"),
	held:     metricDesc("stage_held", "Items that a custom stage is holding and has not yet forwarded.", "stage"),
	failures: metricDesc("stage_failures_total", "Failures of a custom stage.", "stage"),
	stuck:    metricDesc("stage_stuck_total", "Number of times that a custom stage failed because it was stuck.", "stage"),
	counter:  metricDesc("stage_counter", "A counter defined by a custom stage.", "stage", "name"),
}

var consumerDescs = struct{ lag, lagSeconds, errors, gaps *prometheus.Desc }{
	lag:        metricDesc("consumer_lag_transactions", "Committed transactions that a durable consumer has not processed.", "stage"),
	lagSeconds: metricDesc("consumer_lag_seconds", "Age of the oldest transaction that a durable consumer has not processed.", "stage"),
	errors:     metricDesc("consumer_errors_total", "Failed attempts of a durable consumer.", "stage"),
	gaps:       metricDesc("consumer_gaps_total", "Number of times that transactions were unavailable to a durable consumer.", "stage"),
}

func describeStages(ch chan<- *prometheus.Desc) {
	d := &stageDescs
	for _, desc := range []*prometheus.Desc{d.up, d.shown, d.refused, d.held, d.failures, d.stuck, d.counter} {
		ch <- desc
	}
	c := &consumerDescs
	for _, desc := range []*prometheus.Desc{c.lag, c.lagSeconds, c.errors, c.gaps} {
		ch <- desc
	}
}

func collectStages(ch chan<- prometheus.Metric, rt *engine.Runtime) {
	d := &stageDescs
	for _, s := range custom.BoardOf(rt).All() {
		status := s.Status()
		ch <- series(d.up, prometheus.GaugeValue, oneIf(status.State == "up" || status.State == "off"), s.ID)
		ch <- series(d.shown, prometheus.CounterValue, float64(s.Shown.Load()), s.ID)
		ch <- series(d.refused, prometheus.CounterValue, float64(s.Refused.Load()), s.ID)
		ch <- series(d.held, prometheus.GaugeValue, float64(status.Held), s.ID)
		ch <- series(d.failures, prometheus.CounterValue, float64(s.Failures.Load()), s.ID)
		ch <- series(d.stuck, prometheus.CounterValue, float64(s.Stuck.Load()), s.ID)
		if c := status.Consumer; c != nil {
			ch <- series(consumerDescs.lag, prometheus.GaugeValue, float64(c.LagTransactions), s.ID)
			ch <- series(consumerDescs.lagSeconds, prometheus.GaugeValue, float64(c.LagMs)/1000, s.ID)
			ch <- series(consumerDescs.errors, prometheus.CounterValue, float64(c.Errors), s.ID)
			ch <- series(consumerDescs.gaps, prometheus.CounterValue, float64(c.Gaps), s.ID)
		}
		for _, key := range slices.Sorted(maps.Keys(status.Counters)) {
			ch <- series(d.counter, prometheus.GaugeValue, float64(status.Counters[key]), s.ID, key)
		}
	}
}

// stageMetricsCollector exports the gauges and histograms that stages register.
type stageMetricsCollector struct{ rt *engine.Runtime }

// Describe implements prometheus.Collector. It describes nothing, because stages register their metrics while the server runs.
func (*stageMetricsCollector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector. It omits stages that are off, so that a former leader does not report stale values.
func (c *stageMetricsCollector) Collect(ch chan<- prometheus.Metric) {
	off := map[string]bool{}
	for _, s := range custom.BoardOf(c.rt).All() {
		off[s.ID] = s.Status().State == "off"
	}
	for _, m := range custom.MetricsOf(c.rt) {
		if off[m.Stage] {
			continue
		}
		desc := prometheus.NewDesc(m.FullName(), m.Help, nil, nil)
		if m.Gauge != nil {
			ch <- series(desc, prometheus.GaugeValue, m.Gauge.Value())
			continue
		}
		count, sum, buckets := m.Histogram.Values()
		histogram, err := prometheus.NewConstHistogram(desc, count, sum, buckets)
		if err != nil {
			histogram = prometheus.NewInvalidMetric(desc, err)
		}
		ch <- histogram
	}
}
