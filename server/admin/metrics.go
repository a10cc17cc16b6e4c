package admin

import (
	"bytes"
	"math"
	"net/http"
	"runtime"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/common/expfmt"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
)

// metricsNamespace begins the name of each metric of ours.
const metricsNamespace = feature.Namespace

// newMetricsRegistry makes a registry with everything that this server measures, and with the process and the Go
// runtime. It is the server's own: two servers in one process don't mix.
func newMetricsRegistry(env *words.Environment, features *feature.Set) *prometheus.Registry {
	r := prometheus.NewRegistry()
	r.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		&metricsCollector{env},
		&zooKeeperCollector{env},
		&stageMetricsCollector{env.Runtime},
	)
	r.MustRegister(features.Metrics()...)
	return r
}

// metricsHandler serves the registry. A number that can't be had just now doesn't cost the others.
func metricsHandler(r *prometheus.Registry, shown prometheus.Gatherer) http.Handler {
	h := promhttp.HandlerFor(shown, promhttp.HandlerOpts{
		ErrorHandling: promhttp.ContinueOnError, Registry: r, MaxRequestsInFlight: maxScrapes,
	})
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if feature.AllowMethods(w, req, http.MethodGet, http.MethodHead) {
			h.ServeHTTP(w, req)
		}
	})
}

// maxScrapes is the maximum number of concurrent requests for metrics.
const maxScrapes = 4

// metricsCollector reads all numbers at the moment of a scrape. Actors only add to plain counters meanwhile.
type metricsCollector struct{ env *words.Environment }

// Describe implements prometheus.Collector.
func (c *metricsCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, rows := range [][]metricRow{serverMetrics, treeMetrics, actorMetrics, ensembleMetrics, followingMetrics} {
		for _, r := range rows {
			ch <- r.desc
		}
	}
	for _, r := range summaryMetrics {
		ch <- r.desc
	}
	describeStages(ch)
	for _, d := range outlierDescs {
		ch <- d
	}
	for _, d := range []*prometheus.Desc{
		buildInfoDesc, sizeDesc, freeDesc, watchesDesc, certificateDesc, lifetimeDesc, busyDesc, ensembleInfoDesc, excludedDesc,
		closedDesc, endedDesc, errorsDesc,
	} {
		ch <- d
	}
}

// collectOutcomes sends the counts of ended connections and sessions, and of failed requests.
func collectOutcomes(ch chan<- prometheus.Metric, m *engine.Metrics) {
	for reason := messages.EndClosed; reason < messages.EndReasons; reason++ {
		if reason != messages.EndExpired && reason != messages.EndOperator {
			ch <- series(closedDesc, prometheus.CounterValue, float64(m.ConnsClosed[reason].Load()), reason.String())
		}
		if int(reason) < len(m.SessionsEnded) {
			ch <- series(endedDesc, prometheus.CounterValue, float64(m.SessionsEnded[reason].Load()), reason.String())
		}
	}
	for i := range m.Errors {
		switch code, n := messages.ErrCode(-i), float64(m.Errors[i].Load()); {
		case n > 0 && code == messages.ErrOK:
			ch <- series(errorsDesc, prometheus.CounterValue, n, "other", "other")
		case n > 0, code == messages.ErrNoAuth: // an alert notices the first denial only if the series has existed before
			ch <- series(errorsDesc, prometheus.CounterValue, n, strconv.Itoa(-i), code.Error())
		}
	}
}

// Collect implements prometheus.Collector.
func (c *metricsCollector) Collect(ch chan<- prometheus.Metric) {
	s := metricSources{env: c.env, metrics: c.env.Runtime.Metrics}
	send := func(rows []metricRow) {
		for _, r := range rows {
			ch <- series(r.desc, r.kind, r.value(&s))
		}
	}
	send(serverMetrics)
	send(actorMetrics)
	for _, r := range summaryMetrics {
		ch <- r.metric(s.metrics)
	}
	ch <- series(buildInfoDesc, prometheus.GaugeValue, 1,
		c.env.Build.Version, c.env.Build.ZooKeeper, c.env.Build.Commit, runtime.Version())
	snapshots, logs := c.env.Sizes()
	ch <- series(sizeDesc, prometheus.GaugeValue, float64(snapshots), "snapshots")
	ch <- series(sizeDesc, prometheus.GaugeValue, float64(logs), "log")
	if free, err := c.env.DiskFree(); err == nil {
		ch <- series(freeDesc, prometheus.GaugeValue, float64(free))
	}
	if id := c.env.EnsembleID(); id != 0 {
		ch <- series(ensembleInfoDesc, prometheus.GaugeValue, 1, id.String())
	}
	if status, ok := c.env.Ensemble(); ok {
		s.status = status
		send(ensembleMetrics)
		collectExclusions(ch, status)
		if status.FollowsZooKeeper() {
			send(followingMetrics)
		}
	}
	collectStages(ch, c.env.Runtime)
	collectOutcomes(ch, s.metrics)
	for kind, busy := range s.metrics.Busy.Each() {
		ch <- series(busyDesc, prometheus.CounterValue, float64(busy.Load())/1e6, kind)
	}
	c.collectEnds(ch)
	if c.env.View() == nil {
		return // a tree that isn't served has no numbers; 0 would be a lie
	}
	s.facts = c.env.Tree()
	send(treeMetrics)
	c.collectOutliers(ch)
	if w, err := c.env.Watches(false); err == nil {
		ch <- series(watchesDesc, prometheus.GaugeValue, float64(w.All))
	}
}

// collectEnds tells when certificates end.
func (c *metricsCollector) collectEnds(ch chan<- prometheus.Metric) {
	ends := map[[2]string]tlsconfig.Expiry{}
	for _, e := range c.env.Certificates.Expires() {
		if key := [2]string{e.Use, e.File}; ends[key].Ends.IsZero() || e.Ends.Before(ends[key].Ends) {
			ends[key] = e.Expiry
		}
	}
	for key, e := range ends {
		ch <- series(certificateDesc, prometheus.GaugeValue, float64(e.Ends.Unix()), key[0], key[1])
		ch <- series(lifetimeDesc, prometheus.GaugeValue, e.Lifetime.Seconds(), key[0], key[1])
	}
}

// metricSources is what the values are read from: one moment for all of them.
type metricSources struct {
	env     *words.Environment
	metrics *engine.Metrics
	facts   feature.TreeFacts
	status  cluster.Status // of a member of an ensemble
}

// metricRow is one number of Collect.
type metricRow struct {
	desc  *prometheus.Desc
	kind  prometheus.ValueType
	value func(*metricSources) float64
}

func gauge(name, help string, value func(*metricSources) float64) metricRow {
	return metricRow{desc: metricDesc(name, help), kind: prometheus.GaugeValue, value: value}
}

func metricDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(prometheus.BuildFQName(metricsNamespace, "", name), help, labels, nil)
}

// summaryRow is one summary: unit is what a value is divided by. Its quantiles are about the last five to ten minutes.
type summaryRow struct {
	desc   *prometheus.Desc
	labels []string
	unit   float64
	values func(*engine.Metrics) *engine.Summary
}

func (r summaryRow) metric(m *engine.Metrics) prometheus.Metric {
	v, recent := r.values(m).Values(), r.values(m).Recent()
	quantiles := map[float64]float64{}
	if v.Count > 0 {
		for q, value := range map[float64]int64{0.5: recent.P50, 0.95: recent.P95, 0.99: recent.P99, 0.999: recent.P999} {
			if quantiles[q] = float64(value) / r.unit; recent.Count == 0 {
				quantiles[q] = math.NaN()
			}
		}
	}
	return summarySeries(r.desc, uint64(v.Count), float64(v.Sum)/r.unit, quantiles, r.labels...)
}

// MetricsText returns the output of /metrics.
func (a *Server) MetricsText() []byte {
	families, _ := newMetricsRegistry(a.env, a.features).Gather() // a metric that is unavailable does not affect the others
	var text bytes.Buffer
	for _, f := range families {
		_, _ = expfmt.MetricFamilyToText(&text, f) // writing to a buffer cannot fail
	}
	return text.Bytes()
}
