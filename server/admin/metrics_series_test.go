package admin

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

type faultyCollector struct{}

func (faultyCollector) Describe(chan<- *prometheus.Desc) {}

func (faultyCollector) Collect(ch chan<- prometheus.Metric) {
	gauge, summary := metricDesc("a", "A gauge.", "file"), metricDesc("b", "A summary.", "file")
	ch <- series(gauge, prometheus.GaugeValue, 1) // lacks its label
	ch <- summarySeries(summary, 1, 1, nil)
	ch <- series(gauge, prometheus.GaugeValue, 2, "caf\xe9")
	ch <- series(gauge, prometheus.GaugeValue, 2, "caf\xe8") // a duplicate after the replacement
	ch <- summarySeries(summary, 3, 1, nil, "last")
}

func TestInvalidSeriesDoesNotAffectOthers(t *testing.T) {
	r, w := prometheus.NewRegistry(), httptest.NewRecorder()
	r.MustRegister(faultyCollector{})
	metricsHandler(r, r).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for _, want := range []string{"troupe_a{file=\"caf\uFFFD\"} 2\n", `troupe_b_count{file="last"} 3`} {
		if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), want) {
			t.Errorf("status %d, and %q is missing from:\n%s", w.Code, want, w.Body)
		}
	}
}
