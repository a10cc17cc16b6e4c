package admin

import (
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/troupekeeper/troupe/server/admin/access"
	"github.com/troupekeeper/troupe/server/internal/visibility"
)

// metricsRoute serves the registry. The labels of per-namespace metrics are the names of the root's children, so a caller that may not
// list the root does not receive these metrics.
func (a *Server) metricsRoute(registry *prometheus.Registry) http.Handler {
	complete, restricted := metricsHandler(registry, registry), metricsHandler(registry, withoutNamespaces{registry})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if visibility.New(a.env.View(), a.env.Auth, access.CallerOf(r.Context())).TopLevel() {
			complete.ServeHTTP(w, r)
			return
		}
		restricted.ServeHTTP(w, r)
	})
}

// withoutNamespaces replaces the per-namespace metrics with a gauge that counts them.
type withoutNamespaces struct{ all prometheus.Gatherer }

// Gather implements prometheus.Gatherer.
func (g withoutNamespaces) Gather() ([]*dto.MetricFamily, error) {
	families, err := g.all.Gather()
	hidden := 0
	families = slices.DeleteFunc(families, func(f *dto.MetricFamily) bool {
		if !strings.Contains(f.GetName(), visibility.NamespaceMetric) {
			return false
		}
		hidden += len(f.GetMetric())
		return true
	})
	if hidden > 0 {
		families = append(families, &dto.MetricFamily{
			Name: new(metricsNamespace + "_hidden_series"), Type: dto.MetricType_GAUGE.Enum(),
			Help:   new("Per-namespace series that are omitted because the caller may not list the children of the root node."),
			Metric: []*dto.Metric{{Gauge: &dto.Gauge{Value: new(float64(hidden))}}},
		})
	}
	return families, err
}
