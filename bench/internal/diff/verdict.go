//go:build unix

package diff

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/troupekeeper/troupe/bench/load"
)

// The verdicts on a change. A metric in which neither direction is better gets "higher" or "lower" instead of "better" or "worse".
const (
	verdictBetter    = "better"
	verdictWorse     = "worse"
	verdictWithin    = "within the spread"
	verdictNoSpread  = "spread unknown"
	verdictUndecided = "too little evidence"
)

// Overlapping spreads do not show that two runs are equal: a ramp, a stall or one bad round widens a spread until it covers any change.
// The factor between the two values therefore limits what an overlap can explain.
const (
	// overlapFactor is the largest change that any overlap explains.
	overlapFactor = 1.1
	// intervalFactor is the largest change that the time series of A explains.
	intervalFactor = 1.25
	// decisiveFactor is the change above which no spread is needed for a verdict. erraticFactor replaces it for an erratic metric.
	decisiveFactor = 2
	erraticFactor  = 50
	// An erratic latency needs only stallFactor if it changes by at least stallUS, which is too long for a scheduling delay.
	stallFactor = 10
	stallUS     = 100_000
)

// judge returns the verdict on c. See [metric] for erratic.
func (c Change) judge(erratic bool) string {
	lowA, highA := c.A.bounds()
	lowB, highB := c.B.bounds()
	a, b, factor := c.A.Value, c.B.Value, c.factor()
	hasSpread := c.A.Spread != nil || c.B.Spread != nil
	usualForA, usualForB := lowA <= b && b <= highA, lowB <= a && a <= highB
	switch {
	case hasSpread && (lowA > highB || lowB > highA):
		return c.direction()
	case factor > decisiveFactor:
		scattered := c.A.repeated() && c.B.repeated() && usualForA && usualForB
		stall := c.Unit == "us" && factor >= stallFactor && math.Abs(a-b) >= stallUS
		if scattered || erratic && !stall && (factor < erraticFactor || notFinite(factor)) {
			return verdictUndecided
		}
		return c.direction()
	case !hasSpread:
		return verdictNoSpread
	case factor <= overlapFactor, usualForA && (c.A.repeated() || factor <= intervalFactor):
		return verdictWithin
	}
	return verdictUndecided
}

// factor returns the ratio of the larger value to the smaller. It is infinite if only one of them is zero.
func (c Change) factor() float64 {
	a, b := c.A.Value, c.B.Value
	if a == b {
		return 1
	}
	return 1 + math.Abs(a-b)/min(math.Abs(a), math.Abs(b))
}

// direction returns the verdict on a change that is real.
func (c Change) direction() string {
	direction := lower
	if c.B.Value > c.A.Value {
		direction = higher
	}
	switch c.Better {
	case "":
		return direction
	case direction:
		return verdictBetter
	}
	return verdictWorse
}

// loss returns the percentage by which B is worse than A, regardless of the verdict, or 0 if it is not worse.
func (c Change) loss() float64 {
	switch {
	case c.A.Value == c.B.Value || c.direction() != verdictWorse:
		return 0
	case c.Percent == nil:
		return math.Inf(1)
	}
	return math.Abs(*c.Percent)
}

// Summary counts the verdicts on the metrics that have a better direction.
type Summary struct {
	Worse  int `json:"worse"`
	Better int `json:"better"`
	// Similar counts the changes within the spread.
	Similar int `json:"similar"`
	// Undecided counts the remaining metrics, which have an unknown spread or too little evidence.
	Undecided int `json:"undecided"`
	// LoadsDiffer reports that the runs did not send the same load.
	LoadsDiffer bool `json:"loads_differ"`
	// Check is nil unless [Diff.CheckRegression] was called.
	Check *Check `json:"regression_check,omitempty"`
}

// Check is the result of [Diff.CheckRegression].
type Check struct {
	TolerancePercent float64 `json:"tolerance_percent"`
	load.Outcome
}

func (s *Summary) count(c Change) {
	switch {
	case c.Better == "":
	case c.Verdict == verdictWorse:
		s.Worse++
	case c.Verdict == verdictBetter:
		s.Better++
	case c.Verdict == verdictWithin:
		s.Similar++
	default:
		s.Undecided++
	}
}

// CheckRegression adds a check to the summary, and returns an error if it fails. The check passes only if A and B are complete,
// successful runs of the same load, and B is at most tolerance percent worse.
func (d *Diff) CheckRegression(tolerance float64) error {
	var reasons []string
	fail := func(format string, args ...any) { reasons = appendNew(reasons, fmt.Sprintf(format, args...)) }
	for i, verdict := range []string{d.A.Verdict, d.B.Verdict} {
		switch verdict {
		case load.VerdictFailed:
			fail("run %c failed", 'A'+i)
		case load.VerdictInterrupted:
			fail("run %c was interrupted", 'A'+i)
		}
	}
	s := &d.Summary
	if s.LoadsDiffer {
		fail("the loads differ, so the runs are not comparable")
	}
	if s.Worse+s.Better+s.Similar+s.Undecided == 0 {
		fail("the runs have no metric in common")
	}
	for _, group := range slices.Sorted(maps.Keys(d.B.errors)) {
		if a, b := d.A.errors[group].percent(), d.B.errors[group].percent(); b > a*(1+tolerance/100) {
			fail("%s: errors rose from %.3g%% to %.3g%% of the requests", group, a, b)
		}
	}
	for _, m := range d.OnlyInA {
		if m.required {
			fail("%s: B lacks metrics that A has", m.Group)
		}
	}
	for _, c := range d.Changes {
		if c.loss() > tolerance && (c.Verdict == verdictWorse || c.Verdict != verdictWithin && !c.secondary) {
			fail("%s", c.describe())
		}
	}
	s.Check = &Check{TolerancePercent: tolerance, Outcome: load.Outcome{Failures: printable(reasons)}}
	s.Check.Conclude(nil, false)
	if len(reasons) == 0 {
		return nil
	}
	more := ""
	if len(reasons) > 1 {
		more = fmt.Sprintf(", and %d more", len(reasons)-1)
	}
	return fmt.Errorf("the regression check failed: %s%s", s.Check.Failures[0], more)
}
