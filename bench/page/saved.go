//go:build unix

package page

import (
	"strings"

	"github.com/troupekeeper/troupe/bench/load"
)

// Workload returns the workload of which r is a phase, or "". Earlier releases record it only in the scenario name.
func Workload(r *load.Result) string {
	if name, _, ok := strings.Cut(r.Scenario, "/"); ok && r.Workload == "" {
		return name
	}
	return r.Workload
}

// HasDefinition reports whether the definition is known, even if it is empty. Earlier releases record no definition, commit or verdict,
// but merging their results adds a verdict.
func HasDefinition(r *load.Result) bool {
	return r.Definition != "" || r.Commit != "" || r.Verdict != "" && len(r.Origins) <= 1
}

// ThresholdsUnknown reports whether r may have missed a threshold without recording it.
func ThresholdsUnknown(r *load.Result) bool { return Workload(r) != "" && r.Verdict == "" }

// FullIntervals returns the time series without a short last interval, whose values are not representative.
func FullIntervals(r *load.Result) []load.Interval {
	if n := len(r.Series); n > 1 && r.Series[n-1].Seconds < r.Series[0].Seconds/2 {
		return r.Series[:n-1]
	}
	return r.Series
}
