package status

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/status"
)

// write prints a report in human-readable form: the health status, suggested commands, and then the metrics.
func (c *command) write(w io.Writer, r *status.Report) {
	fmt.Fprintf(w, "%s: %s\n", verdict(r), c.sentence(r, headline(r)))
	c.findings(w, r)
	if len(r.Members) == 0 { // the server has no ensemble yet
		return
	}
	fmt.Fprintln(w)
	if r.Reduced {
		writeOverview(w, r)
		return
	}
	table(w, r)
	writeStages(w, r)
	fmt.Fprintln(w)
	for _, line := range metricLines(r) {
		fmt.Fprintln(w, printable(line))
	}
}

// verdict returns the first word of the output. A server that cannot tell whether the others are serving must not claim an outage.
func verdict(r *status.Report) string {
	if r.Uncertain {
		return "unknown"
	}
	return string(r.Verdict)
}

// headline returns the first finding with the report's severity, or the summary if there is none.
func headline(r *status.Report) string {
	for _, f := range r.Findings {
		if f.Severity == r.Verdict {
			return f.Text
		}
	}
	return r.Summary
}

// findings prints each finding with its suggested command. The text of the first finding is skipped because it is already in the
// headline, unless that finding is only a note.
func (c *command) findings(w io.Writer, r *status.Report) {
	list := r.Findings
	lastNext := ""
	if len(list) > 0 && list[0].Severity != status.Note {
		lastNext = c.next(list[0].Next)
		fmt.Fprintf(w, "  next: %s\n", printable(lastNext))
		list = list[1:]
	}
	for _, f := range list {
		fmt.Fprintf(w, "%s: %s\n", f.Severity, c.sentence(r, f.Text))
		if next := c.next(f.Next); next != lastNext {
			lastNext = next
			fmt.Fprintf(w, "  next: %s\n", printable(next))
		}
	}
}

// table prints one line per member. It adds the hosts only if the addresses do not show them, so that it usually fits in 80 columns.
func table(w io.Writer, r *status.Report) {
	rows := [][]string{{"member", "state", "address", "behind", "clients", "disk free", "up"}}
	for _, m := range r.Members {
		clients, free, up := "-", "-", "-"
		if f := m.Facts; f != nil {
			clients, up = fmt.Sprint(f.Connections), status.Span(time.Duration(f.UptimeSeconds)*time.Second)
			if len(f.Disks) > 0 {
				free = text.FormatSize(f.Disks[0].FreeBytes)
			}
		}
		rows = append(rows, []string{idOf(m), string(m.State), orDash(m.ClientAddress), behind(r, m), clients, free, up})
	}
	if slices.ContainsFunc(r.Members, addressHidesHost) {
		rows[0] = append(rows[0], "host")
		for i, m := range r.Members {
			rows[i+1] = append(rows[i+1], orDash(hostOf(m)))
		}
	}
	writeRows(w, rows)
}

// idOf formats a member's id. It returns "-" for a standalone server, which has none.
func idOf(m status.Member) string {
	if m.ID == 0 {
		return "-"
	}
	return strconv.Itoa(int(m.ID))
}

func behind(r *status.Report, m status.Member) string {
	switch {
	case m.LagZxids == nil || m.ID == r.Leader && m.ID != 0:
		return "-"
	case m.State == status.Away:
		return text.Plural(*m.LagZxids, "write")
	case *m.LagSeconds == 0 && (m.State == status.Looking || (m.Facts != nil && !m.Facts.Serving)): // its position may be unknown
		return "-"
	case *m.LagSeconds == 0:
		return "in sync"
	}
	return fmt.Sprintf("%s, %s", status.Span(time.Duration(*m.LagSeconds)*time.Second), text.Plural(*m.LagZxids, "write"))
}

func orDash(text string) string { return cmp.Or(text, "-") }

// metricLines returns the ensemble-wide metrics, omitting any that are unknown.
func metricLines(r *status.Report) []string {
	load := []string{rate("writes", r.WritesPerSec, r.WriteP99Ms), rate("reads", r.ReadsPerSec, r.ReadP99Ms)}
	if r.FsyncP99Ms != nil {
		load = append(load, "fsync p99 "+millis(*r.FsyncP99Ms))
	}
	var lines []string
	if r.EnsembleID != "" {
		lines = append(lines, "ensemble id: "+r.EnsembleID)
	}
	var trips []string
	for _, m := range r.Members {
		if m.RoundTripMs > 0 {
			trips = append(trips, fmt.Sprintf("%s from server %d", millis(m.RoundTripMs), m.ID))
		}
	}
	if len(trips) > 0 {
		lines = append(lines, "round trip to the leader: "+strings.Join(trips, " · "))
	}
	lines = append(lines, strings.Join(load, " · "), "disk: "+disk(r))
	switch at := r.Backup.LastGood; {
	case at != nil:
		lines = append(lines, "last good backup: "+status.Span(r.Time.Sub(*at))+" ago")
	case r.Backup.Configured:
		lines = append(lines, "last good backup: none yet")
	default:
		lines = append(lines, "last good backup: none scheduled (see backup.dir)")
	}
	return lines
}

func rate(what string, perSecond float64, p99 *float64) string {
	text := fmt.Sprintf("%s %.0f/s", what, perSecond)
	if p99 != nil {
		text += ", p99 " + millis(*p99)
	}
	return text
}

func millis(ms float64) string {
	switch {
	case ms < 0.1:
		return "below 0.1 ms"
	case ms < 10:
		return fmt.Sprintf("%.1f ms", ms)
	}
	return fmt.Sprintf("%.0f ms", ms)
}

// disk returns an estimate of how soon any member's disk will be full.
func disk(r *status.Report) string {
	if r.DiskFullHours != nil {
		return "full in " + status.Span(time.Duration(min(*r.DiskFullHours, 24*365*100)*float64(time.Hour))) + " at this rate"
	}
	for _, m := range r.Members {
		if m.Facts != nil && slices.ContainsFunc(m.Facts.Disks, func(d status.Disk) bool { return d.GrowthBytesPerHour != nil }) {
			return "usage is not growing"
		}
	}
	return "no estimate yet (needs 10 minutes of samples)"
}

func printable(s string) string { return text.Printable(s) }
