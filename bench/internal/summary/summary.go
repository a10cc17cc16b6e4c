package summary

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages/text"
)

// Rows returns the latencies of a run, followed by a row for all its replies. That row has only a count unless it covers exactly the
// request types among the latencies, and their histograms are available.
func Rows(latencies []figure.Latency, replies int64) []figure.Latency {
	requests := slices.DeleteFunc(slices.Clone(latencies), func(l figure.Latency) bool { return !isRequest(l.Op) })
	total, merged := figure.Latency{Count: replies}, figure.NewHistogram()
	if len(requests) == 1 && requests[0].Count == replies {
		total = requests[0]
	} else if !slices.ContainsFunc(requests, func(l figure.Latency) bool { return l.AddTo(merged) != nil }) && merged.TotalCount() == replies {
		total = figure.Summarise("", merged)
	}
	var sum int64
	for _, l := range latencies {
		sum += l.Count
	}
	if total.Op = "total"; sum != replies {
		total.Op = "total replies" // other rows count watch events or steps of a recipe
	}
	return append(slices.Clone(latencies), total)
}

// isRequest reports whether a row counts replies, as opposed to watch events or steps of a recipe.
func isRequest(name string) bool {
	for op := range wire.OpCount {
		if op.String() == name {
			return op.Answered()
		}
	}
	return name != "reconnect" && name != "expire" // These operations of a workload have no reply of their own.
}

// Percentile returns the latency in microseconds at 50, 90, 99, 99.9 or 100 percent. It returns NaN if there are too few samples, or if
// the row has only a count.
func Percentile(l figure.Latency, percent float64) float64 {
	us, ok := map[float64]float64{50: l.P50US, 90: l.P90US, 99: l.P99US, 99.9: l.P999US, 100: l.MaxUS}[percent]
	if !ok {
		panic(fmt.Sprintf("a latency has no percentile %v", percent))
	}
	if !l.Supports(percent) || l.MaxUS == 0 {
		return math.NaN()
	}
	return us
}

// Percentiles returns a table cell for each percentile, with "-" in place of NaN.
func Percentiles(l figure.Latency, format func(us float64) string, percents ...float64) []string {
	cells := make([]string, len(percents))
	for i, percent := range percents {
		cells[i] = "-"
		if us := Percentile(l, percent); !math.IsNaN(us) {
			cells[i] = format(us)
		}
	}
	return cells
}

// Server describes the servers of a run by their version and, if they are known, their addresses.
func Server(version string, addresses []string) string {
	if len(addresses) == 0 {
		return version
	}
	return version + " at " + strings.Join(addresses, ",")
}

// Traffic describes rates in bytes per second. It also gives them in bits, the unit of a link's speed.
func Traffic(sent, received float64) string {
	rate := func(bytes float64) string {
		return fmt.Sprintf("%s/s (%s Mbit/s)", text.FormatSize(int64(bytes)), figure.Value(bytes*8/1e6))
	}
	return "sent " + rate(sent) + " and received " + rate(received)
}

var limitClause = regexp.MustCompile(`, limited by the (server|generator|window|keys)\b`)

// WithoutLimit removes the limit from the text of a missed rate or goal, for display next to a conclusion. Saved results keep the
// complete text, because scripts read it.
func WithoutLimit(text string) string { return limitClause.ReplaceAllString(text, "") }
