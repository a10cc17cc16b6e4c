package figure

import (
	"fmt"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

const (
	// LatencyMax is the longest latency told apart; longer ones count as it.
	LatencyMax = 2 * time.Minute
	// latencyDigits is the number of significant digits kept of a latency.
	latencyDigits = 3
)

// NewHistogram returns an empty histogram of nanoseconds, exact to a microsecond.
func NewHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(int64(time.Microsecond), int64(LatencyMax), latencyDigits)
}

// Latency is the distribution of one kind of request, in microseconds.
type Latency struct {
	Op     string  `json:"op"`
	Count  int64   `json:"count"`
	MinUS  float64 `json:"min_us"`
	MeanUS float64 `json:"mean_us"`
	P50US  float64 `json:"p50_us"`
	P90US  float64 `json:"p90_us"`
	P99US  float64 `json:"p99_us"`
	P999US float64 `json:"p999_us"`
	MaxUS  float64 `json:"max_us"`
	// Curve is the distribution, at rising percentiles.
	Curve []Quantile `json:"curve,omitempty"`
	// Histogram holds every latency in nanoseconds, in HdrHistogram's compressed V2 encoding and base64. [Latency.AddTo] reads it.
	Histogram string `json:"histogram,omitempty"`
}

// Supports reports whether there are enough samples for a percentile: 1 for the median, 10 for p90, 100 for p99, 1,000 for p99.9.
// With fewer samples the percentile only repeats the maximum.
func (l Latency) Supports(percent float64) bool {
	const rounding = 1e-6
	return l.Count > 0 && (percent <= 50 || percent >= 100 || (100-percent)/100*float64(l.Count) >= 1-rounding)
}

// Quantile says that this percentage of answers took at most so long.
type Quantile struct {
	Percent float64 `json:"percent"`
	US      float64 `json:"us"`
}

// curvePercents are the points of a distribution: closer, the nearer its end.
var curvePercents = []float64{1, 10, 25, 50, 75, 90, 95, 99, 99.5, 99.9, 99.95, 99.99, 99.999}

// curve reads the distribution, as far as there are answers enough for it.
func curve(h *hdrhistogram.Histogram) []Quantile {
	var all []Quantile
	for _, percent := range curvePercents {
		if percent > 50 && !(Latency{Count: h.TotalCount()}).Supports(percent) {
			break
		}
		all = append(all, Quantile{percent, float64(h.ValueAtQuantile(percent)) / 1e3})
	}
	return all
}

// Summarise reads the percentiles of a histogram of nanoseconds.
func Summarise(op string, h *hdrhistogram.Histogram) Latency {
	us := func(ns int64) float64 { return float64(ns) / 1e3 }
	encoded, _ := h.Encode(hdrhistogram.V2CompressedEncodingCookieBase) // writes to memory, so it cannot fail
	return Latency{
		Op:     op,
		Count:  h.TotalCount(),
		MinUS:  us(h.Min()),
		MeanUS: h.Mean() / 1e3,
		P50US:  us(h.ValueAtQuantile(50)),
		P90US:  us(h.ValueAtQuantile(90)),
		P99US:  us(h.ValueAtQuantile(99)),
		P999US: us(h.ValueAtQuantile(99.9)),
		MaxUS:  us(h.Max()),
		Curve:  curve(h),

		Histogram: string(encoded),
	}
}

// AddTo adds the latencies to a histogram from [NewHistogram], without any loss of precision.
func (l Latency) AddTo(h *hdrhistogram.Histogram) error {
	if l.Count == 0 {
		return nil
	}
	own, err := hdrhistogram.Decode([]byte(l.Histogram))
	if err != nil {
		return fmt.Errorf("invalid histogram of %s: %w", l.Op, err)
	}
	if own.TotalCount() != l.Count {
		return fmt.Errorf("invalid histogram of %s: it has %d latencies, want %d", l.Op, own.TotalCount(), l.Count)
	}
	if dropped := h.Merge(own); dropped > 0 {
		return fmt.Errorf("invalid histogram of %s: %d latencies are out of range", l.Op, dropped)
	}
	return nil
}
