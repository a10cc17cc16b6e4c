//go:build unix

package page

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/bench/failover"
	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/messages/text"
)

// OfFailOver shows the outages of a run in which servers were killed.
func OfFailOver(f *failover.Report) *Page {
	p := &Page{
		Title: "troupe bench: failover",
		Lead: append(f.Summary(), fmt.Sprintf(
			"%s on %s, each writing every 5 ms unless it is waiting for a reply; ran for %.1f s from %s; showing outages longer than %.0f ms.",
			text.Plural(f.Clients, "client"), strings.Join(f.Servers, ", "), f.Seconds, f.Began, f.ThresholdMS)),
	}
	p.SetOutcome(f.Outcome)
	if f.ServerVersion != "" {
		p.Lead = append(p.Lead, "Server: "+f.ServerVersion)
	}
	table := Table{Head: []string{"outage", "at", "clients", "disconnects", "no client could write for", "all clients recovered after"}}
	bars := &Bars{Title: "Outages", Note: "those with a disconnect and the longest others; shorter is better", SharedScale: true,
		Names: []string{"no client can write", "some clients cannot write"}, Inks: []int{0, 1}}
	var rows []BarRow
	for i, b := range f.Breaks {
		nobody := Duration(b.NobodyMS * 1e3)
		all := Duration(b.AllMS * 1e3)
		value := b.NobodyMS
		if b.NobodyMS == 0 {
			nobody, value = "-", math.NaN()
		}
		if b.Lasting {
			all = "not by the end of the run, " + all
		}
		name := fmt.Sprintf("outage %d", i+1)
		table.Rows = append(table.Rows, []string{
			name, fmt.Sprintf("%.1f s", b.AtSeconds), fmt.Sprintf("%d of %d", b.Clients, f.Clients), strconv.Itoa(b.Disconnects), nobody, all,
		})
		when := fmt.Sprintf("at %.1f s", b.AtSeconds)
		if b.Disconnects > 0 {
			when += ", " + text.Plural(b.Disconnects, "disconnect")
		}
		rows = append(rows, BarRow{Label: name, Unit: when, Values: []float64{value, b.AllMS}, Texts: []string{nobody, all}})
	}
	for _, i := range f.Notable() {
		bars.Rows = append(bars.Rows, rows[i])
	}
	course := &Lines{Title: "Writes over time",
		Note: fmt.Sprintf("acknowledged writes of all clients, in %.0f ms intervals", 1000*f.StepSeconds),
		X:    Axis{Label: "elapsed time (s)"}, Y: Axis{Label: "writes per second"}}
	line := Series{Name: "writes"}
	for i, n := range f.Course {
		line.X, line.Y = append(line.X, float64(i+1)*f.StepSeconds), append(line.Y, float64(n)/f.StepSeconds)
	}
	course.Series = append(course.Series, line)
	if f.Impact != nil {
		p.Sections = append(p.Sections, impactSection(f))
	}
	if len(f.Breaks) == 0 {
		p.Sections = append(p.Sections, Section{Title: "Outages", Text: []string{"There were no outages."}, Drawings: []Drawing{course}})
	} else {
		p.Sections = append(p.Sections,
			Section{Title: "Outages", Drawings: []Drawing{course, bars}}, Section{Title: "All outages", Tables: []Table{table}})
	}
	return p
}

func impactSection(f *failover.Report) Section {
	row := func(name string, l failover.Losses) []string {
		return []string{name, figure.Count(float64(l.Disconnects)), figure.Count(float64(l.FailedRequests))}
	}
	s := []string{fmt.Sprintf("Writes in flight per client: %d. Wrong replies: %d.", f.Window, f.Impact.WrongReplies)}
	for _, m := range f.Messages {
		s = append(s, fmt.Sprintf("%s: %s", text.Plural(m.Count, "time"), m.Text))
	}
	return Section{
		Title: "Disconnects and failed requests",
		Text:  s,
		Tables: []Table{{
			Head: []string{"clients of", "disconnects", "failed requests"},
			Rows: [][]string{row("surviving servers", f.Impact.Surviving), row("killed servers", f.Impact.Killed)},
		}},
	}
}
