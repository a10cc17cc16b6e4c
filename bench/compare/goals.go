//go:build unix

package compare

import (
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/bench/figure"
)

// Goal is a performance target for Troupe, together with the result that the last subject of a comparison achieved. Most goals are
// relative to another subject in the same round, so that they depend little on the speed of the machine.
type Goal struct {
	// Measure names a table row. Unit describes the quantity that the goal applies to.
	Measure, Unit string
	Figure        figure.Figure
	// Bound is the lowest value that meets the goal. If Lower is set, it is the highest such value instead.
	Bound float64
	Lower bool
}

// Reached reports whether the median is within the bound.
func (g Goal) Reached() bool {
	if g.Lower {
		return g.Figure.Median <= g.Bound
	}
	return g.Figure.Median >= g.Bound
}

// GoalsTitle is the title of the table of goals.
const GoalsTitle = "goals"

// GoalRows returns the goals as table rows, starting with a header row. It returns nil if no goal was measured or HideGoals is set.
func (c *Comparison) GoalRows() [][]string {
	goals := c.Goals()
	if len(goals) == 0 || c.HideGoals {
		return nil
	}
	rows := [][]string{{"measure", "unit", c.judged(), "goal", "result"}}
	for _, g := range goals {
		bound, result := ">= ", "missed"
		if g.Lower {
			bound = "<= "
		}
		if g.Reached() {
			result = "reached"
		}
		if len(c.subjectsIn(c.attempts(Sample.generatorLimited), g.Measure)) > 0 {
			result += " *"
		}
		rows = append(rows, []string{g.Measure, g.Unit, g.Figure.String(), bound + strconv.FormatFloat(g.Bound, 'f', -1, 64), result})
	}
	return rows
}

// baselineSubject is the name of another build of Troupe among the subjects.
const baselineSubject = "Baseline"

// loadGoals are the multiples of the first subject's throughput that one server and three servers should reach.
var loadGoals = []struct {
	measure    string
	one, three float64
}{
	{measureSets, 6, 7}, {measureFilledSets, 6, 7}, {measureFill, 5.5, 6.5}, {measureMix, 7, 9}, {measureWaitingSets, 2.2, 3.2},
}

// maxStartSeconds is the goal for the start of a server, per million znodes.
const maxStartSeconds = 1.3

// Goals returns the goals that were measured. The goals relative to the first subject exist for standalone servers and for three-member
// ensembles without a delay. With a delay, a follower's client has goals in round trips. If a subject is named "Baseline", the last
// subject must also be at least as good as that one in every row.
func (c *Comparison) Goals() []Goal {
	if !c.paired() || c.judged() == baselineSubject {
		return nil
	}
	goals := c.distanceGoals()
	if c.Subjects[0] != baselineSubject && c.RoundTripMS == 0 && (c.Ensemble == 0 || c.Ensemble == 3) {
		for _, g := range loadGoals {
			bound := g.one
			if c.Ensemble > 0 {
				bound = g.three
			}
			goals = append(goals, c.times(g.measure, c.Subjects[0], "x ", false).atLeast(bound))
		}
		goals = append(goals, c.workloadGoals()...)
	}
	for _, measure := range []string{measureStart, measureLongStart} {
		goals = append(goals, c.own(measure, "s a million", c.millionsFilled()).atMost(maxStartSeconds))
	}
	for _, row := range c.rows() {
		// The effect of a snapshot is relative to the subject's own latency, so it grows when only the calm intervals improve.
		if row.measure != measureSnapshot {
			goals = append(goals, c.times(row.measure, baselineSubject, "better, x ", row.lower).atLeast(1))
		}
	}
	return slices.DeleteFunc(goals, func(g Goal) bool { return g.Figure.Rounds == 0 })
}

// paired reports whether the last subject is compared with the first one. A baseline may run between them.
func (c *Comparison) paired() bool {
	return len(c.Subjects) == 2 || len(c.Subjects) == 3 && c.Subjects[1] == baselineSubject
}

func (g Goal) atLeast(bound float64) Goal {
	g.Bound = bound
	return g
}

func (g Goal) atMost(bound float64) Goal {
	g.Bound, g.Lower = bound, true
	return g
}

// judged returns the subject that the goals apply to.
func (c *Comparison) judged() string { return c.Subjects[len(c.Subjects)-1] }

// times returns how many times better the judged subject is than another one. Set lower if lower values are better.
func (c *Comparison) times(measure, other, unitPrefix string, lower bool) Goal {
	column := ratios(c.values(measure, other, sampleValue), c.values(measure, c.judged(), sampleValue), lower)
	return Goal{Measure: measure, Unit: unitPrefix + other, Figure: figure.OfRounds(column)}
}

// own returns the subject's absolute result, divided by the per argument.
func (c *Comparison) own(measure, unit string, per float64) Goal {
	column := c.values(measure, c.judged(), func(s Sample) (float64, bool) { return s.Value / per, per > 0 })
	return Goal{Measure: measure, Unit: unit, Figure: figure.OfRounds(column)}
}

// millionsFilled returns the number of znodes, in millions, that the fill measurement created on the subject. It returns 0 if that
// measurement was skipped.
func (c *Comparison) millionsFilled() float64 {
	for _, s := range c.Samples {
		if s.Measure == measureFill && s.Subject == c.judged() && s.Result != nil {
			return float64(s.Result.Keys) / 1e6
		}
	}
	return 0
}
