//go:build unix

package findrate

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/messages/notation"
)

const (
	// A percentile is judged only if tailSamples latencies are expected above it, and there are minSamples in total.
	tailSamples = 3
	minSamples  = 20
)

// Goal requires that Percent of all operations take at most Latency.
type Goal struct {
	Percent float64
	Latency time.Duration
}

var goalSyntax = regexp.MustCompile(`^(?:(median|max|p?[0-9.]+%?)\s*(?:<=|[=<:≤ ])\s*)?([0-9.]+)\s*([a-zµμ]+)$`)

// ParseGoal parses a goal such as "p99=5ms", "p99.9<20ms" or "median=500us". A duration alone applies to p99.
func ParseGoal(text string) (Goal, error) {
	invalid := func(reason string) (Goal, error) {
		return Goal{}, fmt.Errorf("invalid latency goal %q: %s", text, reason)
	}
	m := goalSyntax.FindStringSubmatch(strings.ToLower(strings.TrimSpace(text)))
	if m == nil {
		return invalid("must be one percentile and a duration with its unit, such as p99=5ms, p99.9=20ms, median=500us or max=1s")
	}
	latency, err := notation.Duration(m[2] + m[3])
	if err != nil || latency < time.Microsecond || latency >= figure.LatencyMax {
		return invalid(fmt.Sprintf("the latency must be at least 1us and below %v, as in p99=5ms", figure.LatencyMax))
	}
	percent, named := map[string]float64{"": 99, "median": 50, "max": 100, "p999": 99.9, "p9999": 99.99}[m[1]]
	if !named {
		if percent, err = strconv.ParseFloat(strings.Trim(m[1], "p%"), 64); err != nil || percent < 1 || percent > 100 {
			return invalid("the percentile must be 1 to 100, as in p99=5ms")
		}
	}
	return Goal{Percent: percent, Latency: latency}, nil
}

// String returns the goal in the form "p99 <= 5ms".
func (g Goal) String() string { return fmt.Sprintf("%s <= %v", g.percentile(), g.Latency) }

func (g Goal) percentile() string {
	if g.Percent == 100 {
		return "max"
	}
	return "p" + strconv.FormatFloat(g.Percent, 'f', -1, 64)
}

func (g Goal) microseconds() float64 { return float64(g.Latency) / float64(time.Microsecond) }

// samples returns the number of latencies that a step needs.
func (g Goal) samples() int64 {
	if g.Percent == 100 {
		return minSamples
	}
	return max(minSamples, int64(math.Round(tailSamples*100/(100-g.Percent))))
}

// minRate returns the lowest rate at which a step of the given length collects enough samples, with a margin.
func (g Goal) minRate(step time.Duration) float64 {
	const margin = 1.25
	return math.Ceil(margin * float64(g.samples()) / step.Seconds())
}
