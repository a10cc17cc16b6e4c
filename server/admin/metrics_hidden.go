package admin

import (
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/troupekeeper/troupe/server/internal/access"
)

// metricsRoute serves the registry. The labels of per-namespace metrics are the names of the root's children, so a caller that may not
// list the root receives these metrics only for the subtrees that it owns or shares.
func (a *Server) metricsRoute(registry *prometheus.Registry) http.Handler {
	complete := metricsHandler(registry, registry)
	slots := make(chan struct{}, maxScrapes) // each restricted request has its own handler, whose limit therefore has no effect
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		visible := access.NewFilter(a.env.View(), a.env.Auth, access.CallerOf(r.Context()))
		if visible.TopLevel() {
			complete.ServeHTTP(w, r)
			return
		}
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
			metricsHandler(registry, withoutNamespaces{registry, visible.Namespace}).ServeHTTP(w, r)
		default:
			http.Error(w, "too many concurrent requests for metrics: try again later", http.StatusServiceUnavailable)
		}
	})
}

// withoutNamespaces replaces the metrics of hidden namespaces with a gauge that counts them.
type withoutNamespaces struct {
	all     prometheus.Gatherer
	visible func(namespace string) bool
}

func (g withoutNamespaces) hides(m *dto.Metric) bool {
	return !slices.ContainsFunc(m.GetLabel(), func(l *dto.LabelPair) bool { return l.GetName() == "key" && g.visible(l.GetValue()) })
}

// Gather implements prometheus.Gatherer.
func (g withoutNamespaces) Gather() ([]*dto.MetricFamily, error) {
	families, err := g.all.Gather()
	hidden := 0
	families = slices.DeleteFunc(families, func(f *dto.MetricFamily) bool {
		if !strings.Contains(f.GetName(), access.NamespaceMetric) {
			return false
		}
		count := len(f.Metric)
		f.Metric = slices.DeleteFunc(f.Metric, g.hides)
		hidden += count - len(f.Metric)
		return len(f.Metric) == 0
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
