//go:build unix

package page

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/compare"
	"github.com/troupekeeper/troupe/bench/load"
)

// OfComparisons shows comparisons of the same subjects, such as of servers that
// are alone and of ensembles.
func OfComparisons(all ...*compare.Comparison) *Page {
	p := &Page{Title: "Servers compared"}
	var outcome load.Outcome
	for _, c := range all {
		if c.Verdict != "" {
			outcome.Commit, outcome.Failures = c.Commit, append(outcome.Failures, c.Failures...)
			outcome.Conclude(nil, c.Verdict == load.VerdictInterrupted || outcome.Verdict == load.VerdictInterrupted)
		}
		if len(c.Subjects) == 2 {
			p.Title = c.Subjects[0] + " and " + c.Subjects[1] + " compared"
		}
		name := "One server"
		if c.Ensemble > 0 {
			name = fmt.Sprintf("%d servers", c.Ensemble)
		}
		if c.TLS {
			name += " with TLS"
		}
		if c.RoundTripMS > 0 {
			name += fmt.Sprintf(", %g ms round trip", c.RoundTripMS)
		}
		tables := c.Tables()
		bars := barsOf(c, name, tables[0])
		p.Picture = append(p.Picture, bars)
		p.Sections = append(p.Sections,
			Section{Title: name, Text: c.Lead(), Tables: []Table{comparedTable(c, tables[0])}, Drawings: []Drawing{bars}})
		for _, t := range tables {
			if failures := failureTables[t.Title]; failures != "" {
				kills := killBars(c, name+": clients during "+failures, t)
				p.Picture = append(p.Picture, kills)
				p.Sections = append(p.Sections,
					Section{Title: name + ": " + failures, Tables: []Table{comparedTable(c, t)}, Drawings: []Drawing{kills}})
			}
		}
		if runs := runsOf(c); len(runs) > 0 {
			p.Sections = append(p.Sections, Section{Title: name + ": throughput over time and latency distribution", Drawings: runs})
		}
		more := Section{Title: name + ": costs and percentiles"}
		for _, t := range tables[1:] {
			if len(t.Rows) > 0 && failureTables[t.Title] == "" {
				more.Tables = append(more.Tables, comparedTable(c, t))
			}
		}
		if rows := c.GoalRows(); rows != nil {
			more.Tables = append(more.Tables, Table{Caption: compare.GoalsTitle, Head: rows[0], Rows: rows[1:]})
		}
		p.Sections = append(p.Sections, more)
	}
	p.Lead = []string{"Each result is the median of the rounds, followed by the minimum and maximum. Ratios are computed within a round; a " +
		"ratio above 1 means that the last server is better than the first. The limit is a baseline that a minimal server achieved with " +
		"the same load in the same run. The minimal server only sends replies and makes each batch of writes durable with one fsync. " +
		"It has no ACL checks, no replication and no replayable log."}
	if outcome.Verdict == load.VerdictPassed && all[0].HideGoals {
		outcome.Verdict = ""
	}
	p.SetOutcome(outcome)
	return p
}

func comparedTable(c *compare.Comparison, t compare.Table) Table {
	rows := c.LayOut(t).Rows
	return Table{Caption: t.Title, Head: rows[0], Rows: rows[1:]}
}

// Colours of what is compared; more subjects take those that follow.
const limitInk = 2

func subjectInk(i int) int {
	if i >= limitInk {
		return i + 1
	}
	return i
}

// barsOf draws the main table.
func barsOf(c *compare.Comparison, name string, t compare.Table) *Bars {
	b := &Bars{Title: name, Note: "medians; each row has its own scale"}
	if len(c.Warnings()) > 0 {
		b.Note += "; some measurements were disturbed, unanswered or limited by the generator"
	}
	for i, s := range c.Subjects {
		b.Names, b.Inks = append(b.Names, s), append(b.Inks, subjectInk(i))
	}
	b.Names, b.Inks = append(b.Names, "limit of this machine"), append(b.Inks, limitInk)
	for _, row := range t.Rows {
		better := "higher is better"
		if row.Lower {
			better = "lower is better"
		}
		bar := BarRow{Label: row.Measure, Unit: row.Unit + ", " + better}
		if group, part, ok := strings.Cut(row.Measure, ": "); ok && strings.HasPrefix(group, "neighbor ") { // too long for one line
			bar.Label, bar.Unit = group, part+", "+row.Unit
		}
		for _, f := range append(row.Subjects, row.Limit) {
			v := math.NaN()
			if f.Rounds > 0 {
				v = f.Median
			}
			bar.Values = append(bar.Values, v)
			bar.Texts = append(bar.Texts, Short(f.Median))
		}
		b.Rows = append(b.Rows, bar)
	}
	return b
}

// failureTables maps the titles of the tables that get their own section to the failures that they count.
var failureTables = map[string]string{compare.KillsTitle: "leader kills", compare.FreezesTitle: "leader freezes"}

// killBars draws the rows of a table of leader failures in which less is better.
func killBars(c *compare.Comparison, title string, t compare.Table) *Bars {
	t.Rows = slices.DeleteFunc(slices.Clone(t.Rows), func(row compare.Row) bool { return !row.Lower })
	b := barsOf(c, title, t)
	b.Note = "totals of all rounds; each row has its own scale"
	b.Names = b.Names[:len(c.Subjects)] // These rows have no limit.
	for i := range b.Rows {
		if group, measure, ok := strings.Cut(b.Rows[i].Label, ": "); ok { // The whole label does not fit on one line.
			b.Rows[i].Label, b.Rows[i].Unit = group, measure+", "+t.Rows[i].Unit
		}
	}
	return b
}

// runsOf draws throughput and latencies of each measure's last round.
func runsOf(c *compare.Comparison) []Drawing {
	var rates, curves []Drawing
	for _, measure := range measuresOf(c) {
		rate := &Lines{Title: measure, Note: "throughput over time, last round",
			X: Axis{Label: "elapsed time (s)"}, Y: Axis{Label: "replies per second"}}
		curve := &Lines{Title: measure, Note: "latency distribution, last round",
			X: Axis{Label: "percentile", Scale: Nines, Format: Percent},
			Y: Axis{Label: "latency", Scale: Log, Format: Duration}}
		for i, subject := range c.Subjects {
			r := lastResult(c, measure, subject)
			if r == nil {
				continue
			}
			course := Series{Name: subject, Ink: subjectInk(i)}
			for _, step := range FullIntervals(r) {
				course.X, course.Y = append(course.X, step.AtSeconds), append(course.Y, float64(step.Answers)/step.Seconds)
			}
			line := Series{Name: subject, Ink: subjectInk(i)}
			for _, q := range r.Main().Curve {
				line.X, line.Y = append(line.X, q.Percent), append(line.Y, max(q.US, 1))
			}
			if len(course.X) > 1 {
				rate.Series = append(rate.Series, course)
			}
			if len(line.X) > 0 {
				curve.Series = append(curve.Series, line)
			}
		}
		if len(rate.Series) > 0 {
			rates = append(rates, rate)
		}
		if len(curve.Series) > 0 {
			curves = append(curves, curve)
		}
	}
	return append(rates, curves...)
}

// measuresOf lists the measures that have runs to show, in the order taken.
func measuresOf(c *compare.Comparison) []string {
	var all []string
	for _, s := range c.Samples {
		if s.Result != nil && !slices.Contains(all, s.Measure) {
			all = append(all, s.Measure)
		}
	}
	return all
}

func lastResult(c *compare.Comparison, measure, subject string) (found *load.Result) {
	for _, s := range c.Samples {
		if s.Measure == measure && s.Subject == subject && s.Result != nil {
			found = s.Result
		}
	}
	return found
}
