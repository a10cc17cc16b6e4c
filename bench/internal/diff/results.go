//go:build unix

package diff

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/page"
)

const (
	mebibyte = 1 << 20
	// A metric is erratic with fewer than minSamples samples, and a high percentile with fewer than minTailSamples above it.
	minSamples     = 5
	minTailSamples = 20
	// rareCount is the number of replies below which the median of a minor request type is secondary.
	rareCount = 100
)

// addResults adds the results of scenarios and workloads. Results with the same name and the same load are repetitions. If a name occurs
// with different loads, each load forms a group of its own.
func (r *Run) addResults(results []*load.Result) {
	loads := make(map[string][]string)
	for _, result := range results {
		loads[result.Scenario] = appendNew(loads[result.Scenario], fmt.Sprint(loadOf("", result)))
	}
	for _, result := range results {
		group := result.Scenario
		if n := slices.Index(loads[group], fmt.Sprint(loadOf("", result))); n > 0 {
			group = fmt.Sprintf("%s (load %d)", group, n+1)
		}
		r.addLoad(group, result)
		r.addOrigin(result)
		r.warnOfErrors(group, result)
		r.addOutcome(result.Outcome)
		result.Workload = page.Workload(result)
		_ = result.Judge() // A saved file may lack the verdict. The failures are also in the outcome.
		r.addOutcome(result.Outcome)
		if !result.Disturbed && result.ForeignCores > machine.MaxCores { // A saved file may lack the warning.
			r.warn("%s was disturbed: other programs used %.2f CPU cores; repeat the run", group, result.ForeignCores)
		}
		for _, text := range result.Warnings {
			r.warn("%s: %s", group, text)
		}
		for _, m := range slices.Concat(ratesOf(result), latenciesOf(result), costsOf(result)) {
			m.group, m.source = group, betweenResults
			r.add(m)
		}
	}
}

// addOrigin records when and where a result was measured.
func (r *Run) addOrigin(result *load.Result) {
	if len(r.about) == 0 {
		r.describe("started %s", result.Began)
	}
	r.describe("servers %s", strings.Join(result.Servers, ","))
	if result.ServerVersion != "" {
		r.describe("%s", result.ServerVersion)
	}
	for _, origin := range result.Origins {
		if origin.Host != "" {
			r.machines = appendNew(r.machines, "host "+origin.Host)
		}
	}
	slices.Sort(r.machines)
}

func (r *Run) addLoad(scope string, result *load.Result) {
	r.defined = r.defined || result.Definition != ""
	r.undefined = r.undefined || !page.HasDefinition(result)
	for _, s := range loadOf(scope, result) {
		r.settings = appendNew(r.settings, s)
	}
}

// loadOf returns the parameters that shape the load of a result.
func loadOf(scope string, r *load.Result) []setting {
	rate := "closed loop"
	if r.Rate > 0 {
		rate = strconv.FormatFloat(r.Rate, 'f', -1, 64) + "/s"
	}
	settings := []setting{
		{scope, "sessions", strconv.Itoa(r.Sessions)},
		{scope, "window", strconv.Itoa(r.Window)},
		{scope, "threads", strconv.Itoa(r.Threads)},
		{scope, "keys", strconv.Itoa(r.Keys)},
		{scope, "value size", strconv.Itoa(r.ValueBytes)},
		{scope, "rate", rate},
		{scope, "key distribution", cmp.Or(r.Distribution, "uniform")},
	}
	if r.Scenario != "replay" && r.Workload == "" || r.Definition == "" { // Their titles are a file name and a description.
		settings = slices.Insert(settings, 0, setting{scope, "operations", strconv.Quote(r.Title)})
	}
	if page.HasDefinition(r) {
		settings = append(settings, setting{scope, "definition", strconv.Quote(r.Definition)})
	}
	return settings
}

func (r *Run) warnOfErrors(group string, result *load.Result) {
	sum := r.errors[group]
	r.errors[group] = errorCount{sum.failed + result.Refused + result.Lost + result.Wrong, sum.answered + result.Answers}
	if result.Refused != 0 || result.Lost != 0 || result.Wrong != 0 {
		r.warn("%s had errors: %d refused, %d lost, %d wrong", group, result.Refused, result.Lost, result.Wrong)
	}
	if result.Interrupted {
		r.warn("%s was interrupted after %.1f s", group, result.Seconds)
	}
	if result.OpenLoop != nil && result.OpenLoop.LimitedBy != "" {
		r.warn("%s did not reach its rate, because of the %s", group, result.OpenLoop.LimitedBy)
	} else if result.Rate > 0 && float64(result.Unsent) > result.Rate/10 { // A backlog of up to 100 ms can occur by chance.
		r.warn("%s did not reach its rate: %s requests were due but unsent", group, figure.Count(float64(result.Unsent)))
	}
	if !answered(result) {
		r.warn("%s received no answer in the measured time", group)
	}
}

func answered(r *load.Result) bool {
	return r.Answers > 0 || r.Main().Count > 0 || r.Scenario == "idle" && r.Opening.Count > 0
}

func single(name, unit, better string, value float64, intervals []float64) metric {
	return metric{key: key{name: name}, unit: unit, better: better, values: []float64{value}, intervals: intervals}
}

func ratesOf(r *load.Result) []metric {
	if !answered(r) || r.Scenario == "idle" {
		return nil
	}
	var all []metric
	if r.PerSecond > 0 {
		all = append(all, single("throughput", "ops/s", higher, r.PerSecond, rateIntervals(r, r.PerSecond)))
	}
	if count, name := r.Operations(); count != r.Answers && count > 0 {
		rate := float64(count) / r.Seconds
		all = append(all, single(name, "per second", higher, rate, rateIntervals(r, rate)))
	}
	if r.Seconds > 0 {
		all = append(all, single("measured time", "s", "", r.Seconds, nil))
	}
	for i := range all {
		all[i].erratic = max(r.Answers, r.Main().Count) < minSamples
	}
	return all
}

// rateIntervals returns the rate in each interval. The series counts replies, so it is scaled for an overall rate of other operations.
func rateIntervals(r *load.Result, overall float64) []float64 {
	if r.PerSecond <= 0 {
		return nil
	}
	var rates []float64
	for _, step := range page.FullIntervals(r) {
		if step.Seconds > 0 {
			rates = append(rates, float64(step.Answers)/step.Seconds*(overall/r.PerSecond))
		}
	}
	return rates
}

// percentile is a latency metric.
type percentile struct {
	name string
	// minCount is the number of replies that the percentile needs to differ from the maximum.
	minCount int64
	of       func(figure.Latency) float64
	// ofInterval is nil if the time series does not record the percentile.
	ofInterval func(load.Interval) float64
}

var (
	p50 = percentile{"p50", 1, func(l figure.Latency) float64 { return l.P50US }, func(i load.Interval) float64 { return i.P50US }}
	p99 = percentile{"p99", 100, func(l figure.Latency) float64 { return l.P99US }, func(i load.Interval) float64 { return i.P99US }}

	percentiles = []percentile{
		p50, {"p90", 10, func(l figure.Latency) float64 { return l.P90US }, nil},
		p99, {"p99.9", 1000, func(l figure.Latency) float64 { return l.P999US }, nil},
		{"max", 1, func(l figure.Latency) float64 { return l.MaxUS }, nil},
	}
)

// intervals returns the time series of the percentile if it has the given overall value. The series covers only the slowest request type.
func (p percentile) intervals(r *load.Result, overall float64) []float64 {
	if p.ofInterval == nil || slices.ContainsFunc(r.Latency, func(l figure.Latency) bool { return p.of(l) > overall }) {
		return nil
	}
	if len(r.Latency) > 1 && page.Workload(r) != "" { // The series of a workload's phase mixes all request types.
		return nil
	}
	var values []float64
	for _, step := range page.FullIntervals(r) {
		if v := p.ofInterval(step); v > 0 {
			values = append(values, v)
		}
	}
	return values
}

func latenciesOf(r *load.Result) []metric {
	var all []metric
	for _, l := range r.Latency {
		for _, p := range percentiles {
			if v := p.of(l); l.Count >= p.minCount && v > 0 {
				m, tail := single(l.Op+" "+p.name, "us", lower, v, p.intervals(r, v)), p.name != p50.name
				// One short pause delays all outstanding requests, so it determines the extreme tail even of many replies.
				m.erratic = l.Count < minSamples || tail && l.Count < minTailSamples*p.minCount || p.name == "p99.9" || p.name == "max"
				m.secondary = tail || l.Count < min(rareCount, r.Answers/2)
				m.optional = tail || m.erratic && m.secondary
				all = append(all, m)
			}
		}
	}
	return all
}

func costsOf(r *load.Result) []metric {
	var all []metric
	idle := r.Scenario == "idle" && r.Opening.Count > 0
	if idle {
		all = append(all, single("handshake p50", "us", lower, r.Opening.P50US, nil))
	}
	if r.Server == nil || !answered(r) {
		return all
	}
	if idle {
		growth := float64(r.Server.RSSAfter-r.Server.RSSBefore) / 1024 / float64(max(1, r.Sessions))
		all = append(all, single("memory per session", "KiB", lower, growth, nil),
			single("server CPU", "% of a core", lower, 100*r.Server.Cores, nil))
	} else if cpu, ok := r.ServerCPUUS(); ok && cpu > 0 {
		all = append(all, single("server CPU", "us/op", lower, cpu, nil))
	}
	if r.Server.RSSAfter > 0 {
		all = append(all, single("server memory", "MiB", lower, float64(r.Server.RSSAfter)/mebibyte, nil))
	}
	for i := range all { // CPU time is counted in ticks, and memory depends on the last garbage collection.
		all[i].secondary, all[i].erratic = all[i].unit != "us", all[i].values[0] <= 0
	}
	return all
}
