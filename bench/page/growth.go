//go:build unix

package page

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/grow"
	"github.com/troupekeeper/troupe/bench/internal/machine"
)

// OfGrowth shows what operations cost as something grows: a section for each
// curve, a chart for each figure.
func OfGrowth(g *grow.Growth) *Page {
	p := &Page{Title: "Scalability"}
	if len(g.Subjects) > 0 {
		p.Title += ": " + strings.Join(g.Subjects, " and ")
	}
	m := g.Machine
	p.Lead = append(p.Lead, fmt.Sprintf("%s, %d CPUs (%s), %d MiB, %s %s, %s",
		g.Began, m.Processors, m.Model, m.MemoryMiB, m.OS, m.Kernel, m.Go))
	p.SetOutcome(g.Outcome)
	p.Lead = append(p.Lead, machine.CommitLines(g.Subjects, g.Versions, g.Commits)...)
	if g.Verdict != "" {
		p.Lead = append(p.Lead, fmt.Sprintf("warm-up of every server: %g s of each load before its first measurement, %g s before later ones",
			g.FirstWarmupSeconds, g.WarmupSeconds))
	}
	p.Lead = append(p.Lead, "Each curve varies one parameter and keeps the others fixed. A flat line means that the server scales well.")
	for _, note := range g.Notes {
		p.Lead = append(p.Lead, "note: "+note)
	}
	if g.NotQuiet > 0 {
		p.Lead = append(p.Lead,
			fmt.Sprintf("note: %d of %d results were measured while other processes kept the machine busy", g.NotQuiet, len(g.Points)))
	}
	for _, curve := range grow.Curves() {
		section := Section{Title: curve.Title}
		for _, metric := range metricsOf(g, curve.Name) {
			section.Drawings = append(section.Drawings, growthChart(g, curve, metric))
		}
		if len(section.Drawings) > 0 {
			section.Tables = []Table{growthTable(g, curve.Name)}
			p.Sections = append(p.Sections, section)
		}
	}
	return p
}

// metric is a figure of a curve.
type metric struct{ name, unit string }

// format formats a value of the metric. A latency carries its own unit.
func (m metric) format(v float64) string {
	if m.unit == "us" {
		return Duration(v)
	}
	return Short(v)
}

// label returns the unit for an axis or a column.
func (m metric) label() string {
	if m.unit == "us" {
		return "time"
	}
	return m.unit
}

// metricsOf lists the figures of a curve in the order in which they were taken.
func metricsOf(g *grow.Growth, curve string) []metric {
	var all []metric
	for _, p := range g.Points {
		m := metric{p.Metric, p.Unit}
		if p.Curve == curve && !slices.Contains(all, m) {
			all = append(all, m)
		}
	}
	return all
}

// growthChart draws one figure of all subjects. Rates of values from bytes to
// megabytes differ by powers of ten, all others are drawn from 0.
func growthChart(g *grow.Growth, curve grow.Curve, m metric) Drawing {
	c := &Lines{Title: m.name, Note: "by " + curve.Title,
		X: Axis{Label: curve.Title, Scale: Log}, Y: Axis{Label: m.label(), Format: m.format}}
	switch curve.Name {
	case "value":
		c.Y.Scale = Log
	case "servers", "observers":
		c.X.Scale = Linear
		c.X.Whole = true
	}
	for i, subject := range g.Subjects {
		line := Series{Name: subject, Ink: subjectInk(i)}
		for _, p := range g.Points {
			if p.Curve == curve.Name && p.Subject == subject && p.Metric == m.name {
				line.X, line.Y = append(line.X, float64(p.Size)), append(line.Y, p.Value)
			}
		}
		if len(line.X) > 0 {
			c.Series = append(c.Series, line)
		}
	}
	return c
}

// growthTable has a row for each size and subject.
func growthTable(g *grow.Growth, curve string) Table {
	metrics := metricsOf(g, curve)
	t := Table{Head: []string{"size", "server"}}
	column := make(map[metric]int)
	for _, m := range metrics {
		column[m] = len(t.Head)
		t.Head = append(t.Head, m.name+", "+m.label())
	}
	rows := make(map[string]int)
	for _, p := range g.Points {
		if p.Curve != curve {
			continue
		}
		key := fmt.Sprint(p.Subject, p.Size)
		at, ok := rows[key]
		if !ok {
			at = len(t.Rows)
			rows[key] = at
			t.Rows = append(t.Rows, append([]string{Short(float64(p.Size)), p.Subject}, make([]string, len(metrics))...))
		}
		m := metric{p.Metric, p.Unit}
		t.Rows[at][column[m]] = m.format(p.Value)
	}
	return t
}
