//go:build unix

package diff

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/messages/text"
)

// Diff is the difference between the runs A and B. It is the output of --json.
type Diff struct {
	A        Side      `json:"a"`
	B        Side      `json:"b"`
	Warnings []string  `json:"warnings"`
	Changes  []Change  `json:"changes"`
	OnlyInA  []Missing `json:"only_in_a"`
	OnlyInB  []Missing `json:"only_in_b"`
	Summary  Summary   `json:"summary"`
}

// Side describes one of the runs.
type Side struct {
	File  string   `json:"file"`
	About []string `json:"about"`
	// Outcome combines all results in the file. If the file has none, it is derived from their errors.
	load.Outcome

	errors map[string]errorCount
}

// Change is a metric that both runs have.
type Change struct {
	Group  string `json:"group"`
	Metric string `json:"metric"`
	Unit   string `json:"unit"`
	// Better is "higher" or "lower". It is empty if neither direction is better.
	Better string `json:"better,omitempty"`
	A      Value  `json:"a"`
	B      Value  `json:"b"`
	// Percent is the change from A to B. It is nil if A is zero.
	Percent *float64 `json:"change_percent,omitempty"`
	Verdict string   `json:"verdict"`

	secondary bool
}

// Missing lists the metrics of one group that the other run lacks.
type Missing struct {
	Group   string   `json:"group"`
	Metrics []string `json:"metrics"`

	required bool // at least one of the metrics is not optional
}

// Of compares run b with run a. If each run measured a single server under test, the two are compared even if their names differ.
func Of(a, b *Run) *Diff {
	d := &Diff{A: sideOf(a), B: sideOf(b), Changes: []Change{}, OnlyInA: []Missing{}, OnlyInB: []Missing{}}
	paired := make(map[*metric]bool)
	for _, m := range a.metrics {
		wanted, title := m.key, m.title()
		if len(a.subjects) == 1 && len(b.subjects) == 1 && m.subject != "" {
			wanted.subject, title = b.subjects[0], m.group
		}
		if other := b.index[wanted]; other != nil && other.unit == m.unit {
			paired[other] = true
			d.Changes = append(d.Changes, changeOf(title, m, other))
		} else {
			d.OnlyInA = addMissing(d.OnlyInA, m)
		}
	}
	for _, m := range b.metrics {
		if !paired[m] {
			d.OnlyInB = addMissing(d.OnlyInB, m)
		}
	}
	for _, c := range d.Changes {
		d.Summary.count(c)
	}
	loads := loadWarnings(a, b)
	d.Summary.LoadsDiffer = len(loads) > 0
	if a.defined && b.undefined || a.undefined && b.defined {
		loads = append(loads, "one file does not record the whole load: check that the loads were the same")
	}
	d.Warnings = printable(slices.Concat(loads, machineWarnings(a, b), ownWarnings("A", a), ownWarnings("B", b)))
	return d
}

func sideOf(r *Run) Side {
	s := Side{File: text.Printable(r.name), About: printable(slices.Concat(r.about, r.machines)), errors: r.errors}
	s.Failures = printable(r.failures)
	s.Commit = text.Printable(strings.Join(r.commits, ", "))
	s.Conclude(nil, r.interrupted)
	return s
}

func printable(lines []string) []string {
	out := make([]string, len(lines))
	for i, line := range lines {
		out[i] = text.Printable(line)
	}
	return out
}

func changeOf(title string, a, b *metric) Change {
	c := Change{
		Group: text.Printable(title), Metric: text.Printable(a.name), Unit: text.Printable(a.unit), Better: a.better,
		A: a.summary(), B: b.summary(), secondary: a.secondary,
	}
	if percent := 100 * (c.B.Value - c.A.Value) / math.Abs(c.A.Value); !notFinite(percent) {
		c.Percent = &percent
	}
	c.Verdict = c.judge(a.erratic || b.erratic)
	// Additional short outages lower the median, although they are no improvement.
	if more := len(b.values) - len(a.values); a.perOutage && (more > 0 && c.B.Value < c.A.Value || more < 0 && c.B.Value > c.A.Value) {
		c.Verdict, c.secondary = verdictUndecided, true
	}
	return c
}

func addMissing(list []Missing, m *metric) []Missing {
	group := text.Printable(m.title())
	i := slices.IndexFunc(list, func(other Missing) bool { return other.Group == group })
	if i < 0 {
		i, list = len(list), append(list, Missing{Group: group})
	}
	list[i].Metrics = append(list[i].Metrics, text.Printable(m.name))
	list[i].required = list[i].required || !m.optional
	return list
}

// loadWarnings returns a line for each scope whose settings differ between the runs.
func loadWarnings(a, b *Run) []string {
	valuesOf := func(r *Run, of setting) (values []string) {
		for _, s := range r.settings {
			if s.scope == of.scope && s.name == of.name {
				values = append(values, s.value)
			}
		}
		return values
	}
	var scopes, lines []string
	differences := make(map[string][]string)
	for _, s := range a.settings {
		if inA, inB := valuesOf(a, s), valuesOf(b, s); inB != nil && !slices.Equal(inA, inB) {
			scopes = appendNew(scopes, s.scope)
			differences[s.scope] = appendNew(differences[s.scope],
				fmt.Sprintf("%s %s in A, %s in B", s.name, strings.Join(inA, " and "), strings.Join(inB, " and ")))
		}
	}
	for _, scope := range scopes {
		lines = append(lines, fmt.Sprintf("the load of %s differs: %s", scope, strings.Join(differences[scope], "; ")))
	}
	return lines
}

func machineWarnings(a, b *Run) []string {
	if len(a.machines) == 0 || len(b.machines) == 0 || slices.Equal(a.machines, b.machines) {
		return nil
	}
	return []string{fmt.Sprintf("the machines differ: A ran on %s; B ran on %s",
		strings.Join(a.machines, " and "), strings.Join(b.machines, " and "))}
}

// ownWarnings returns the warnings about one run. An indented line continues the warning before it.
func ownWarnings(side string, r *Run) []string {
	var lines []string
	for _, line := range r.warnings {
		if item, ok := strings.CutPrefix(line, "  "); ok && len(lines) > 0 {
			lines[len(lines)-1] += " [" + item + "]"
		} else {
			lines = append(lines, "in "+side+", "+line)
		}
	}
	return lines
}
