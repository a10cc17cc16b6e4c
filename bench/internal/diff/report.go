//go:build unix

package diff

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/page"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// The size of the picture is limited, because it is drawn in memory. The tables are always complete.
const (
	maxCharts    = 24
	maxChartRows = 60
)

// minReliableCount is the number of values per run at which the ranges of two equal systems are disjoint in less than 5% of the cases.
const minReliableCount = 4

var heading = []string{"metric", "unit", "A", "B", "change", "verdict", "spread between"}

// WriteText writes a table per group, then the legend, the metrics that one run lacks, the warnings and the summary. It omits the source
// of the spread if a table is wider than width; 0 means unlimited.
func (d *Diff) WriteText(w io.Writer, width int) error {
	var b strings.Builder
	b.WriteString(strings.Join(d.lead(), "\n") + "\n")
	for _, group := range d.groups() {
		b.WriteString("\n" + group[0].Group + "\n")
		table := screen.Table{Rows: append([][]string{heading}, rowsOf(group)...), Spare: screen.Columns(heading, "spread between")}
		if err := table.Write(&b, width); err != nil {
			return err
		}
	}
	for _, lines := range [][]string{d.legend(), d.missing(), d.warnings(), d.summary()} {
		if len(lines) > 0 {
			b.WriteString("\n" + strings.Join(lines, "\n") + "\n")
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// Page returns the report with a table and a chart per group.
func (d *Diff) Page() *page.Page {
	p := &page.Page{Title: d.A.File + " and " + d.B.File + " compared", Lead: slices.Concat(d.lead(), d.legend())}
	if check := d.Summary.Check; check != nil {
		p.SetOutcome(check.Outcome)
	}
	p.Sections = append(p.Sections, page.Section{Title: "Summary", Text: d.summary()})
	if len(d.Warnings) > 0 {
		p.Sections = append(p.Sections, page.Section{Title: "Warnings", Text: d.Warnings})
	}
	for i, group := range d.groups() {
		s := page.Section{Title: group[0].Group, Tables: []page.Table{{Head: heading, Rows: rowsOf(group)}}}
		if i < maxCharts {
			s.Drawings = []page.Drawing{d.barsOf(group[:min(len(group), maxChartRows)])}
		}
		p.Sections = append(p.Sections, s)
	}
	if lines := d.missing(); len(lines) > 0 {
		p.Sections = append(p.Sections, page.Section{Title: "Not compared", Text: lines})
	}
	return p
}

func (d *Diff) lead() []string { return []string{"A: " + d.A.text(), "B: " + d.B.text()} }

func (s Side) text() string {
	text := s.File + ": " + strings.Join(s.About, "; ")
	if s.Commit != "" {
		text += "; generator commit " + s.Commit
	}
	if s.Verdict != load.VerdictPassed {
		text += "; " + s.Verdict
	}
	return text
}

// summary returns the failures of the runs, the regressions, and a last line with the totals.
func (d *Diff) summary() []string {
	var lines []string
	s := d.Summary
	total := fmt.Sprintf("summary: %d worse, %d better, %d similar, %d undecided", s.Worse, s.Better, s.Similar, s.Undecided)
	addSide := func(name string, side Side, only []Missing) {
		for _, text := range side.Failures {
			lines = append(lines, name+" failed: "+text)
		}
		if side.Verdict != load.VerdictPassed {
			total += "; " + name + " " + side.Verdict
		}
		if len(only) > 0 {
			total += "; " + name + " has metrics that were not compared"
		}
	}
	addSide("A", d.A, d.OnlyInA)
	addSide("B", d.B, d.OnlyInB)
	if s.LoadsDiffer {
		total += "; the loads differ"
	}
	if s.Check != nil {
		for _, text := range s.Check.Failures {
			lines = append(lines, "regression check: "+text)
		}
		total += fmt.Sprintf("; regression check %s (tolerance %g%%)", s.Check.Verdict, s.Check.TolerancePercent)
	} else if s.Worse > 0 {
		worse := slices.DeleteFunc(slices.Clone(d.Changes), func(c Change) bool { return c.Verdict != verdictWorse })
		largest := slices.MaxFunc(worse, func(a, b Change) int { return cmp.Compare(a.factor(), b.factor()) })
		lines = append(lines, "largest regression: "+largest.describe())
	}
	return append(lines, total)
}

func (c Change) describe() string {
	c = c.rescaled()
	return fmt.Sprintf("%s: %s from %s to %s %s (%s, %s)",
		c.Group, c.Metric, figure.Value(c.A.Value), figure.Value(c.B.Value), c.Unit, c.percent(), c.Verdict)
}

// rescaled converts a time to the unit that suits the larger value, as long as the smaller one remains readable.
func (c Change) rescaled() Change {
	larger := map[string]string{"us": "ms", "ms": "s", "us/op": "ms/op"}
	for larger[c.Unit] != "" {
		if low, high := min(c.A.Value, c.B.Value), max(c.A.Value, c.B.Value); high < 1000 || low < 100 && high < 10_000 || low < 10 {
			break
		}
		c.Unit, c.A, c.B = larger[c.Unit], c.A.times(1e-3), c.B.times(1e-3)
	}
	if c.Unit == "s" && max(c.A.Value, c.B.Value) < 0.1 {
		c.Unit, c.A, c.B = "ms", c.A.times(1e3), c.B.times(1e3)
	}
	return c
}

func (v Value) times(factor float64) Value {
	v.Value *= factor
	if s := v.Spread; s != nil {
		v.Spread = &Spread{Low: s.Low * factor, High: s.High * factor, Between: s.Between, Count: s.Count}
	}
	return v
}

// groups returns the changes by group, in the order of their first appearance and in the units for display.
func (d *Diff) groups() [][]Change {
	var groups [][]Change
	index := make(map[string]int)
	for _, c := range d.Changes {
		i, ok := index[c.Group]
		if !ok {
			i, index[c.Group], groups = len(groups), len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], c.rescaled())
	}
	return groups
}

func rowsOf(changes []Change) [][]string {
	var rows [][]string
	for _, c := range changes {
		source := c.A.source()
		if other := c.B.source(); other != source {
			source += " / " + other
		}
		rows = append(rows, []string{c.Metric, c.Unit, c.A.text(), c.B.text(), c.percent(), c.Verdict, source})
	}
	return rows
}

func (c Change) percent() string {
	if c.Percent == nil {
		return "-"
	}
	return fmt.Sprintf("%+.1f%%", *c.Percent)
}

func (v Value) text() string {
	if v.Spread == nil {
		return figure.Value(v.Value)
	}
	return figure.Figure{Median: v.Value, Low: v.Spread.Low, High: v.Spread.High, Rounds: v.Spread.Count}.String()
}

func (v Value) source() string {
	if v.Spread == nil {
		return "-"
	}
	return fmt.Sprintf("%d %s", v.Spread.Count, v.Spread.Between)
}

// legend explains the kinds of spread that occur.
func (d *Diff) legend() []string {
	var lines []string
	for _, kind := range []struct{ between, text string }{
		{betweenRounds, "The spread between rounds is their lowest..highest value, after the median."},
		{betweenResults, "The spread between repeated results is their lowest..highest value, after the median."},
		{betweenIntervals, "The spread between intervals is the 10th..90th percentile of one run's time series; repeated runs may vary more."},
	} {
		has := func(v Value) bool { return v.Spread != nil && v.Spread.Between == kind.between }
		if slices.ContainsFunc(d.Changes, func(c Change) bool { return has(c.A) || has(c.B) }) {
			lines = append(lines, kind.text)
		}
	}
	few := func(v Value) bool { return v.Spread != nil && v.Spread.Count < minReliableCount }
	if slices.ContainsFunc(d.Changes, func(c Change) bool { return c.Verdict != verdictWithin && (few(c.A) || few(c.B)) }) {
		lines = append(lines, fmt.Sprintf("With fewer than %d values, spreads often fail to overlap by chance.", minReliableCount))
	}
	if d.Summary.Undecided > 0 {
		lines = append(lines, "An unknown spread or too little evidence does not rule out a change. Repeat the runs and join the files: "+
			"cat a1.json a2.json > a.json")
	}
	return lines
}

func (d *Diff) missing() []string {
	var lines []string
	add := func(side, file string, list []Missing) {
		for _, m := range list {
			lines = append(lines, fmt.Sprintf("only in %s (%s): %s: %s", side, file, m.Group, strings.Join(m.Metrics, "; ")))
		}
	}
	add("A", d.A.File, d.OnlyInA)
	add("B", d.B.File, d.OnlyInB)
	return lines
}

func (d *Diff) warnings() []string {
	var lines []string
	for _, text := range d.Warnings {
		lines = append(lines, "warning: "+text)
	}
	return lines
}

func (d *Diff) barsOf(changes []Change) *page.Bars {
	b := &page.Bars{
		Title: changes[0].Group, Note: "lines show the spread; each row has its own scale",
		Names: []string{"A: " + d.A.File, "B: " + d.B.File}, Inks: []int{0, 1},
	}
	if len(d.A.Failures)+len(d.B.Failures) > 0 {
		b.Note += "; a run failed"
	}
	if len(d.Warnings) > 0 {
		b.Note += "; see the warnings in the report"
	}
	for _, c := range changes {
		row := page.BarRow{
			Label: c.Metric, Unit: c.Unit, Values: []float64{c.A.Value, c.B.Value},
			Texts: []string{figure.Value(c.A.Value), fmt.Sprintf("%s (%s, %s)", figure.Value(c.B.Value), c.percent(), c.Verdict)},
		}
		if c.Better != "" {
			row.Unit += ", " + c.Better + " is better"
		}
		for _, v := range []Value{c.A, c.B} {
			low, high := v.bounds()
			row.Spreads = append(row.Spreads, [2]float64{low, high})
		}
		b.Rows = append(b.Rows, row)
	}
	return b
}
