//go:build unix

package load

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/internal/summary"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// WriteText writes results as a table with one row per request type and a total, followed by notes and errors.
func WriteText(w io.Writer, results []*Result) error { return WriteTextWithin(w, results, 0) }

// WriteTextWithin is like WriteText, but omits columns and wraps notes that do not fit in width. A width of 0 means unlimited.
func WriteTextWithin(w io.Writer, results []*Result, width int) error {
	if len(results) == 1 && results[0].Seconds == 0 && results[0].Sessions == 0 && results[0].Verdict == VerdictFailed {
		return nil // the run failed before it began
	}
	heading := []string{"scenario", "op", "sessions", "window", "count", "ops/s", "p50", "p99", "p99.9", "max"}
	t := screen.Table{
		Rows:  [][]string{heading},
		Spare: screen.Columns(heading, "window", "sessions", "p99.9", "max", "count", "p50"),
	}
	var notes strings.Builder
	for i, r := range results {
		if r.ServerVersion != "" && (i == 0 || r.ServerVersion != results[i-1].ServerVersion) {
			notes.WriteString("server: " + summary.Server(r.ServerVersion, r.Servers) + "\n")
		}
		for _, l := range summary.Rows(r.Latency, r.Answers) {
			t.Rows = append(t.Rows, slices.Concat([]string{
				text.Printable(r.Scenario), text.Printable(l.Op), figure.Count(float64(r.Sessions)), figure.Count(float64(r.Window)),
				figure.Count(float64(l.Count)), figure.Count(float64(l.Count) / max(r.Seconds, 1e-9)),
			}, summary.Percentiles(l, figure.US, 50, 99, 99.9, 100)))
		}
		notes.WriteString(r.Notes())
	}
	if err := t.Write(w, width); err != nil {
		return err
	}
	_, err := io.WriteString(w, wrap(text.PrintableLines(notes.String()), width))
	return err
}

// Notes returns lines of text about the run as a whole: its errors, its CPU and memory usage, and warnings. They name possible limits
// only if the result has no conclusion.
func (r *Result) Notes() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s replies in %.3f s, %s\n", r.Scenario, figure.Count(float64(r.Answers)), r.Seconds, r.errorCounts())
	if r.SentPerSecond+r.ReceivedPerSecond > 0 {
		fmt.Fprintf(&b, "%s: requests and replies: %s\n", r.Scenario, summary.Traffic(r.SentPerSecond, r.ReceivedPerSecond))
	}
	if used := r.resources(); used != "" {
		fmt.Fprintf(&b, "%s: %s\n", r.Scenario, used)
	}
	for _, m := range r.Members {
		fmt.Fprintf(&b, "%s: %v\n", r.Scenario, m)
	}
	if r.Interrupted {
		fmt.Fprintf(&b, "%s: interrupted after %.1f s\n", r.Scenario, r.Seconds)
	}
	if r.Scenario == "idle" {
		fmt.Fprintf(&b, "%s: %s sessions opened, handshake p50 %s\n", r.Scenario, figure.Count(float64(r.Opening.Count)),
			figure.US(r.Opening.P50US))
		if s := r.Server; s != nil {
			fmt.Fprintf(&b, "%s: server memory grew by %.1f KiB per session, server used %.1f%% of a core\n", r.Scenario,
				float64(s.RSSAfter-s.RSSBefore)/1024/float64(max(1, r.Sessions)), 100*s.Cores)
		}
	}
	if count, name := r.Operations(); count != r.Answers {
		fmt.Fprintf(&b, "%s: %s: %s per second", r.Scenario, name, figure.Value(float64(count)/max(r.Seconds, 1e-9)))
		if cpu, ok := r.ServerCPUUS(); ok {
			fmt.Fprintf(&b, ", %s of server CPU each", figure.US(cpu))
		}
		b.WriteByte('\n')
	}
	if r.Rate > 0 {
		fmt.Fprintf(&b, "%s: open loop at %s/s; latency is measured from when each request was due\n", r.Scenario, figure.Value(r.Rate))
	}
	b.WriteString(r.rateNotes() + r.originNotes())
	for _, m := range r.Messages {
		fmt.Fprintf(&b, "%s: %s times: %s\n", r.Scenario, figure.Count(float64(m.Count)), m.Text)
	}
	for _, warning := range r.Warnings {
		if r.Conclusion == nil || !strings.HasPrefix(warning, machine.Saturated) {
			fmt.Fprintf(&b, "%s: warning: %s\n", r.Scenario, warning)
		}
	}
	if r.Conclusion == nil {
		for _, bottleneck := range r.Bottlenecks {
			fmt.Fprintln(&b, bottleneck)
		}
	}
	return b.String()
}

// errorCounts returns the number of errors, and their kinds if there are any.
func (r *Result) errorCounts() string {
	count := func(n int64) string { return figure.Count(float64(n)) }
	total, noun := r.Refused+r.Lost+r.Wrong, "errors"
	switch total {
	case 0:
		return "0 errors"
	case 1:
		noun = "error"
	}
	return fmt.Sprintf("%s %s: %s refused, %s lost, %s wrong", count(total), noun, count(r.Refused), count(r.Lost), count(r.Wrong))
}

// resources describes the known CPU and memory usage of the whole run.
func (r *Result) resources() string {
	var cpu, all []string
	if r.Server != nil {
		cpu = append(cpu, "server "+figure.US(r.Server.CPUUS))
	}
	if r.GeneratorCPUUS > 0 {
		cpu = append(cpu, "generator "+figure.US(r.GeneratorCPUUS))
	}
	if len(cpu) > 0 && r.Answers > 0 {
		all = append(all, "CPU per reply: "+strings.Join(cpu, ", "))
	}
	if r.Server != nil && r.Server.RSSAfter > 0 {
		all = append(all, "server memory "+text.FormatSize(r.Server.RSSAfter))
	}
	if r.ForeignCores >= 0 && r.Seconds >= machine.MinTime.Seconds() {
		bound := ""
		if r.Server == nil {
			bound = "at least "
		}
		all = append(all, fmt.Sprintf("other processes %s%.2f cores", bound, r.ForeignCores))
	}
	return strings.Join(all, "; ")
}

// wrap breaks lines at spaces so that they fit in width, and indents the continuations. A width of 0 means unlimited.
func wrap(text string, width int) string {
	if width <= 0 {
		return text
	}
	var b strings.Builder
	for line := range strings.Lines(text) {
		column := 0
		for i, word := range strings.Fields(line) {
			length := utf8.RuneCountInString(word)
			if i > 0 && column+1+length > width {
				b.WriteString("\n ")
				column = 1
			}
			if i > 0 {
				b.WriteByte(' ')
				column++
			}
			b.WriteString(word)
			column += length
		}
		b.WriteByte('\n')
	}
	return b.String()
}
