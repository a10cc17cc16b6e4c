package admin

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// series creates one series. Unlike prometheus.MustNewConstMetric it never panics, which would drop all later series of the collector.
// An invalid series is omitted from the response and counted in promhttp_metric_handler_errors_total.
func series(desc *prometheus.Desc, kind prometheus.ValueType, value float64, labels ...string) prometheus.Metric {
	m, err := prometheus.NewConstMetric(desc, kind, value, validLabels(labels)...)
	if err != nil {
		return prometheus.NewInvalidMetric(desc, err)
	}
	return m
}

// summarySeries is like series for a summary.
func summarySeries(desc *prometheus.Desc, count uint64, sum float64, quantiles map[float64]float64, labels ...string) prometheus.Metric {
	m, err := prometheus.NewConstSummary(desc, count, sum, quantiles, validLabels(labels)...)
	if err != nil {
		return prometheus.NewInvalidMetric(desc, err)
	}
	return m
}

// validLabels replaces invalid UTF-8, which can occur in configured text such as the name of a certificate file.
func validLabels(labels []string) []string {
	valid := make([]string, len(labels))
	for i, label := range labels {
		valid[i] = strings.ToValidUTF8(label, "\uFFFD")
	}
	return valid
}
