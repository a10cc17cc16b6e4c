//go:build unix

package diff

import (
	"fmt"
	"math"
	"slices"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
)

// The directions in which a metric improves. An empty direction means that neither is better.
const (
	higher = "higher"
	lower  = "lower"
)

// The sources of a spread.
const (
	betweenRounds    = "rounds"
	betweenResults   = "results"
	betweenIntervals = "intervals"
)

// Run holds the metrics of one file.
type Run struct {
	name     string
	about    []string // when and against which servers the run was made
	machines []string
	warnings []string
	// subjects are the servers under test of a comparison or of growth curves.
	subjects []string
	metrics  []*metric
	index    map[key]*metric
	settings []setting
	// defined reports that a result has a definition, and undefined that one comes from a release without definitions.
	defined, undefined bool

	failures, commits []string
	interrupted       bool
	errors            map[string]errorCount // by group
}

// errorCount counts the requests of all repetitions of a load.
type errorCount struct{ failed, answered int64 }

func (e errorCount) percent() float64 {
	return 100 * float64(e.failed) / float64(max(1, e.failed+e.answered))
}

// key identifies a metric in both runs. The subject is empty unless the file can hold results of several servers.
type key struct{ subject, group, name string }

// title returns the heading under which the metric is shown.
func (k key) title() string {
	if k.subject == "" {
		return k.group
	}
	return k.subject + ": " + k.group
}

// metric holds all measurements of one quantity in one run.
type metric struct {
	key
	unit, better string
	// values has one entry per round or repeated result; source specifies which of the two.
	values []float64
	source string
	// intervals is the time series of the quantity, if there is one. It gives the spread of a single value.
	intervals []float64
	// An erratic metric depends on so few events that it often changes severalfold between runs of the same system.
	erratic bool
	// A secondary metric fails the regression check only with the verdict "worse". The others also fail it for lack of evidence.
	secondary bool
	// An optional metric can be absent from a successful run of the same load.
	optional bool
	// A perOutage metric has one value for each outage.
	perOutage bool
}

// setting is a parameter that must be equal in both runs for a fair comparison.
type setting struct{ scope, name, value string }

// add merges the measurements of m into the run. It ignores values that overflowed.
func (r *Run) add(m metric) {
	if slices.ContainsFunc(m.values, notFinite) {
		return
	}
	if known := r.index[m.key]; known != nil {
		known.values = append(known.values, m.values...)
		return
	}
	r.index[m.key] = &m
	r.metrics = append(r.metrics, &m)
}

func notFinite(v float64) bool { return math.IsNaN(v) || math.Abs(v) > 1e100 }

func (r *Run) warn(format string, args ...any) {
	r.warnings = appendNew(r.warnings, fmt.Sprintf(format, args...))
}

func (r *Run) fail(format string, args ...any) {
	r.failures = appendNew(r.failures, fmt.Sprintf(format, args...))
}

func (r *Run) addOutcome(o load.Outcome) {
	for _, text := range o.Failures {
		r.fail("%s", text)
	}
	if o.Verdict == load.VerdictFailed && len(o.Failures) == 0 {
		r.fail("the file does not record the cause")
	}
	if o.Commit != "" {
		r.commits = appendNew(r.commits, o.Commit)
	}
	r.interrupted = r.interrupted || o.Verdict == load.VerdictInterrupted
}

func (r *Run) describe(format string, args ...any) {
	r.about = appendNew(r.about, fmt.Sprintf(format, args...))
}

func (r *Run) set(scope, name string, value any) {
	r.settings = appendNew(r.settings, setting{scope, name, fmt.Sprint(value)})
}

func (r *Run) addMachine(m machine.MachineInfo) {
	if m.Processors > 0 {
		r.machines = appendNew(r.machines,
			fmt.Sprintf("%d CPUs (%s), %d MiB, %s/%s %s", m.Processors, m.Model, m.MemoryMiB, m.OS, m.Arch, m.Kernel))
	}
}

func appendNew[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

// Value is the result of one metric in one run.
type Value struct {
	// Value is the median if there are several rounds or results.
	Value  float64 `json:"value"`
	Spread *Spread `json:"spread,omitempty"`
}

// Spread is the range in which a metric varied within one run. It always includes the metric's value.
type Spread struct {
	Low  float64 `json:"low"`
	High float64 `json:"high"`
	// Between is "rounds", "results" or "intervals", and Count is their number.
	Between string `json:"between"`
	Count   int    `json:"count"`
}

func (m *metric) summary() Value {
	f := figure.Of(m.values)
	v := Value{Value: f.Median}
	switch n := len(m.intervals); {
	case f.Rounds > 1:
		v.Spread = &Spread{Low: f.Low, High: f.High, Between: m.source, Count: f.Rounds}
	case n > 1 && !slices.ContainsFunc(m.intervals, notFinite):
		// The extreme tenths are dropped, because one stalled interval would otherwise hide every difference.
		sorted := slices.Sorted(slices.Values(m.intervals))
		v.Spread = &Spread{Low: min(v.Value, sorted[n/10]), High: max(v.Value, sorted[n-1-n/10]), Between: betweenIntervals, Count: n}
	}
	return v
}

// repeated reports whether the spread comes from separate runs.
func (v Value) repeated() bool { return v.Spread != nil && v.Spread.Between != betweenIntervals }

// bounds returns the spread, or the value twice if there is no spread.
func (v Value) bounds() (low, high float64) {
	if v.Spread == nil {
		return v.Value, v.Value
	}
	return v.Spread.Low, v.Spread.High
}
