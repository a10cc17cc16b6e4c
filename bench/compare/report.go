//go:build unix

package compare

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// values returns the figures of a measure for a subject, by round. Counts yield one total, because a median would hide a rare failure.
func (c *Comparison) values(measure, subject string, of func(Sample) (float64, bool)) map[int]float64 {
	out := make(map[int]float64)
	for _, s := range c.Samples {
		if s.Measure != measure || s.Subject != subject || !s.answered() {
			continue
		}
		if v, ok := of(s); ok {
			out[s.Round] = v
		}
	}
	for _, s := range c.Counts {
		if v, ok := of(s); ok && s.Measure == measure && s.Subject == subject {
			out[1] += v
		}
	}
	return out
}

func sampleValue(s Sample) (float64, bool) { return s.Value, true }

func sampleServerCPU(s Sample) (float64, bool) {
	if s.Result == nil || s.Measure == measureIdleCPU && s.Result.Answers == 0 { // A short hold can end before the first ping.
		return 0, false
	}
	us, ok := s.Result.ServerCPUUS()
	return us, ok && us > 0 // Zero means less than one tick of the kernel's clock.
}

// latency returns the main latency of the sample's run, which is empty if there was no run.
func (s Sample) latency() figure.Latency { return cmp.Or(s.Result, &load.Result{}).Main() }

func samplePercentile99(s Sample) (float64, bool) { return s.latency().P99US, s.latency().Count > 0 }

func sampleMedian(s Sample) (float64, bool) { return s.latency().P50US, s.latency().Count > 0 }

func sampleForeign(s Sample) (float64, bool) {
	if s.ForeignCores > 0 {
		return s.ForeignCores, true
	}
	if s.Result == nil {
		return phasesForeign(s)
	}
	return s.Result.ForeignCores, s.Result.ForeignCores >= 0
}

// ratios compares round by round, so that what changed on the machine between
// the rounds does not count: above 1 the second subject is better.
func ratios(first, second map[int]float64, lower bool) map[int]float64 {
	out := make(map[int]float64)
	for round, a := range first {
		b, ok := second[round]
		if !ok || a <= 0 || b <= 0 {
			continue
		}
		if lower {
			a, b = b, a
		}
		out[round] = b / a
	}
	return out
}

// Table is one view of a comparison.
type Table struct {
	Title string
	// Judged says that the rows tell which of two subjects is better.
	Judged bool
	Rows   []Row
}

// Row is one measure of all subjects.
type Row struct {
	Measure, Unit string
	// Lower says that a lower figure is better.
	Lower bool
	// Subjects are in the order of the comparison's. Ratio, if judged, is above
	// 1 where the last beats the first. Limit is what this machine allows: what an
	// echo server reached with the same load, and for lone writes what the disk
	// takes besides.
	Subjects []figure.Figure
	Ratio    figure.Figure
	Limit    figure.Figure

	// columns, unanswered and limited (by the generator) are indexed like Subjects.
	columns             []map[int]float64
	unanswered, limited map[int]bool
}

// Values returns the result of each round for the subject with the given index, in ascending order.
func (r Row) Values(subject int) []float64 {
	if subject >= len(r.columns) {
		return nil
	}
	return slices.Sorted(maps.Values(r.columns[subject]))
}

// Text formats the result of the subject with the given index. A subject that answered in no round is shown as "no answer".
func (r Row) Text(subject int) string {
	if r.Subjects[subject].Rounds == 0 && r.unanswered[subject] {
		return noAnswer
	}
	if r.limited[subject] {
		return r.Subjects[subject].String() + " *"
	}
	if r.Unit == unitCount && r.Subjects[subject].Rounds == 1 {
		return figure.Count(r.Subjects[subject].Median)
	}
	return r.Subjects[subject].String()
}

// Tables returns all views that have figures: the main one first.
func (c *Comparison) Tables() []Table {
	views := []reportTable{
		{"results: median (lowest..highest)", "", sampleValue, true},
		{"server CPU per operation", "us/op", sampleServerCPU, true},
		{"99th percentile latency", "us", samplePercentile99, true},
		{"CPU of other programs; more than 0.3 cores may distort a result", "cores", sampleForeign, false},
	}
	if c.Ensemble > 0 {
		views = slices.Insert(views, 2, reportTable{"median latency", "us", sampleMedian, true})
	}
	if len(c.Workloads) > 0 {
		views = slices.Insert(views, 2, reportTable{"server CPU per workload", "s", phasesCPU, true})
	}
	var tables []Table
	for _, v := range views {
		tables = append(tables, c.table(v))
	}
	for _, f := range leaderFailures {
		if len(*f.records(c)) > 0 {
			tables = append(tables, c.killsTable(f))
		}
	}
	return tables
}

// table arranges one view, without the rows that have no figure in it.
func (c *Comparison) table(view reportTable) Table {
	t := Table{Title: view.title, Judged: view.judged && c.paired()}
	for _, row := range c.rows() {
		out := Row{Measure: row.measure, Unit: row.unit, Lower: row.lower, unanswered: c.subjectsIn(c.unanswered(), row.measure)}
		out.limited = c.subjectsIn(c.attempts(Sample.generatorLimited), row.measure)
		if view.unit != "" {
			out.Lower, out.Unit = true, view.unit
		}
		var columns []map[int]float64
		for _, s := range c.Subjects {
			columns = append(columns, c.values(row.measure, s, view.of))
			out.Subjects = append(out.Subjects, figure.OfRounds(columns[len(columns)-1]))
		}
		measured := slices.ContainsFunc(columns, func(column map[int]float64) bool { return len(column) > 0 })
		if !measured && (view.unit != "" || len(out.unanswered) == 0) {
			continue
		}
		if t.Judged {
			out.Ratio = figure.OfRounds(ratios(columns[0], columns[len(columns)-1], out.Lower))
		}
		out.columns = columns
		out.Limit = figure.OfRounds(c.limits(row, view))
		t.Rows = append(t.Rows, out)
	}
	return t
}

// WriteText writes the tables: the figures themselves, then what each operation
// cost the server, then the 99th percentiles, and last the goals.
func (c *Comparison) WriteText(w io.Writer) error { return c.WriteTextWithin(w, 0) }

// WriteTextWithin leaves out what a terminal of this width has no room for; 0
// is any width.
func (c *Comparison) WriteTextWithin(w io.Writer, width int) error {
	for _, line := range c.Lead() {
		fmt.Fprintln(w, line)
	}
	if c.Verdict != "" {
		fmt.Fprintln(w, "verdict:", c.Verdict)
	}
	for _, failure := range c.Failures {
		fmt.Fprintln(w, " ", failure)
	}
	for _, t := range c.Tables() {
		if len(t.Rows) == 0 {
			continue
		}
		fmt.Fprintf(w, "\n%s\n", t.Title)
		if err := c.LayOut(t).Write(w, width); err != nil {
			return err
		}
	}
	if rows := c.GoalRows(); rows != nil {
		fmt.Fprintf(w, "\n%s\n", GoalsTitle)
		return screen.Table{Rows: rows, Spare: screen.Columns(rows[0], "result")}.Write(w, width)
	}
	return nil
}

// Lead says, a line each, when and where this was measured, what the subjects
// are, what the disk takes, and what went otherwise than planned.
func (c *Comparison) Lead() []string {
	lines := []string{fmt.Sprintf("%s, %d CPUs (%s), %d MiB, %s %s, %s; %s", c.Began, c.Machine.Processors, c.Machine.Model,
		c.Machine.MemoryMiB, c.Machine.OS, c.Machine.Kernel, c.Machine.Go, text.Plural(c.Rounds, "round"))}
	lines = append(lines, machine.CommitLines(c.Subjects, c.Versions, c.Commits)...)
	if c.Warmup != nil {
		lines = append(lines, "load generator and bare server: commit "+cmp.Or(c.Commit, machine.UnknownCommit), c.Warmup.text())
	}
	if c.TLS {
		lines = append(lines, "TLS on all ports, without logins; the limit is the bare server with TLS, which performs one handshake at a time")
	}
	if c.Ensemble > 0 {
		lines = append(lines, fmt.Sprintf(
			"ensembles of %d, all on this machine; CPU and memory are totals; a single client connects to a follower", c.Ensemble))
	}
	if c.RoundTripMS > 0 {
		lines = append(lines, fmt.Sprintf("round trip between members: %g ms, added by relays in the load generator; "+
			"clients and the column limit have no delay", c.RoundTripMS))
	}
	if c.FreezeTiming != "" {
		lines = append(lines, "leader freezes: "+c.FreezeTiming)
	}
	for _, disk := range []struct{ measure, what string }{
		{measureSync, "fdatasync of 1 KiB in a preallocated file"}, {measureSyncGrowing, "fdatasync of 1 KiB in a growing file"},
	} {
		if column := c.values(disk.measure, DiskSubject, sampleValue); len(column) > 0 {
			lines = append(lines, fmt.Sprintf("%s, us: median %s, 99th percentile %s", disk.what,
				figure.OfRounds(column), figure.OfRounds(c.values(disk.measure, DiskSubject, samplePercentile99))))
		}
	}
	for _, note := range c.Notes {
		lines = append(lines, "note: "+note)
	}
	return slices.Concat(lines, c.limitNotes(), c.Warnings())
}

// reportTable is one view of the samples.
type reportTable struct {
	title string
	// unit is that of all figures, where a lower one is better; "" leaves it
	// to each row.
	unit string
	// of takes the figure from a sample that has one.
	of func(Sample) (float64, bool)
	// judged says that the figures tell which subject is better.
	judged bool
}

// LayOut formats the cells of a table, for the text and for the HTML report.
func (c *Comparison) LayOut(table Table) screen.Table {
	heading := append([]string{"measure", "unit"}, c.Subjects...)
	if table.Judged {
		heading = append(heading, c.judged()+" better by")
	}
	heading = append(heading, "limit")
	t := screen.Table{Rows: [][]string{heading}, Spare: screen.Columns(heading, "limit")}
	for _, row := range table.Rows {
		cells := []string{row.Measure, row.Unit}
		for i := range row.Subjects {
			cells = append(cells, row.Text(i))
		}
		if table.Judged {
			cells = append(cells, row.Ratio.Times())
		}
		t.Rows = append(t.Rows, append(cells, row.Limit.String()))
	}
	return t
}
