//go:build unix

package compare

import (
	"strconv"

	"github.com/troupekeeper/troupe/bench/figure"
)

// Goal is a performance target for Troupe, together with the result that the last subject of a comparison achieved. Most goals are
// relative to the bare server or to the first subject in the same round, so that they depend little on the speed of the machine.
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
		rows = append(rows, []string{g.Measure, g.Unit, g.Figure.String(), bound + strconv.FormatFloat(g.Bound, 'f', -1, 64), result})
	}
	return rows
}

// Goals returns the goals that were measured. Goals exist only for comparisons of two subjects, either standalone or as three-member
// ensembles.
func (c *Comparison) Goals() []Goal {
	var goals []Goal
	switch {
	case len(c.Subjects) != 2:
	case c.Ensemble == 0:
		goals = append(c.standaloneGoals(), c.workloadGoals()...)
	case c.Ensemble == 3:
		goals = []Goal{
			c.times(measureSets, "", sampleValue).atLeast(8),
			c.times(measureWaitingSets, "", sampleValue).atLeast(5),
			c.timesLower(measureLoneSet).atLeast(2),
			c.times(measureHalf, "", sampleValue).atMost(0.3),
		}
		goals = append(goals, c.workloadGoals()...)
	}
	var measured []Goal
	for _, g := range goals {
		if g.Figure.Rounds > 0 {
			measured = append(measured, g)
		}
	}
	return measured
}

func (c *Comparison) standaloneGoals() []Goal {
	return []Goal{
		c.shareOfBare(measureWaitingGets, false).atLeast(92),
		c.shareOfBare(measureWaitingSets, false).atLeast(88),
		c.shareOfBare(measureSets, false).atLeast(70),
		c.shareOfBare(measureMix, false).atLeast(80),
		c.shareOfBare(measureChurn, false).atLeast(88),
		c.shareOfBare(measureStorm, true).atLeast(95),
		c.aboveBare(measureLoneSet).atMost(40),
		c.times(measureLoneSet, "p99, ", samplePercentile99).atMost(1),
		c.times(measureHalf, "", sampleValue).atMost(0.3),
		c.times(measureLarge, "", sampleValue).atLeast(2.5),
		c.times(measureLarge, "CPU, ", sampleServerCPU).atMost(0.33),
		c.own(measureSnapshotTail, "us", 1).atMost(20_000),
		c.own(measureFillMemory, "B", 1).atMost(200),
		c.own(measureStartMemory, "B", 1).atMost(200),
		c.own(measureStart, "s a million", c.millionsFilled()).atMost(0.5),
	}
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

// shareOfBare returns the subject's speed as a percentage of the bare server's speed. Set lower if the measurement is a time, for which
// lower values are better.
func (c *Comparison) shareOfBare(measure string, lower bool) Goal {
	shares := ratios(c.values(measure, BareSubject, sampleValue), c.values(measure, c.judged(), sampleValue), lower)
	for round := range shares {
		shares[round] *= 100
	}
	return Goal{Measure: measure, Unit: "% of bare speed", Figure: figure.OfRounds(shares)}
}

// aboveBare returns how many microseconds longer the subject takes than the bare server.
func (c *Comparison) aboveBare(measure string) Goal {
	bare, more := c.values(measure, BareSubject, sampleValue), map[int]float64{}
	for round, us := range c.values(measure, c.judged(), sampleValue) {
		if least, ok := bare[round]; ok {
			more[round] = us - least
		}
	}
	return Goal{Measure: measure, Unit: "us above bare", Figure: figure.OfRounds(more)}
}

// times returns the subject's result divided by the first subject's result. The what argument names the metric and is prepended to the
// unit; it is empty for the row's main metric.
func (c *Comparison) times(measure, what string, of func(Sample) (float64, bool)) Goal {
	column := ratios(c.values(measure, c.Subjects[0], of), c.values(measure, c.judged(), of), false)
	return Goal{Measure: measure, Unit: what + "x " + c.Subjects[0], Figure: figure.OfRounds(column)}
}

// timesLower returns the subject's speedup over the first subject, for a measurement that is a time.
func (c *Comparison) timesLower(measure string) Goal {
	column := ratios(c.values(measure, c.Subjects[0], sampleValue), c.values(measure, c.judged(), sampleValue), true)
	return Goal{Measure: measure, Unit: "speed, x " + c.Subjects[0], Figure: figure.OfRounds(column)}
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
