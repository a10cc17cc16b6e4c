//go:build unix

package load

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/screen"
)

// WriteText writes results as a table with one row per request type, followed by notes and errors.
func WriteText(w io.Writer, results []*Result) error { return WriteTextWithin(w, results, 0) }

// WriteTextWithin is like WriteText, but omits columns that do not fit in width. A width of 0 means unlimited.
func WriteTextWithin(w io.Writer, results []*Result, width int) error {
	heading := []string{
		"scenario", "op", "sessions", "window", "ops/s", "p50 us", "p99 us", "p99.9 us", "max us",
		"server us/op", "client us/op", "server MiB", "foreign",
	}
	t := screen.Table{
		Rows: [][]string{heading},
		Spare: screen.Columns(heading, "foreign", "client us/op", "window", "sessions", "server MiB", "server us/op", "p99.9 us",
			"max us", "op", "p50 us"),
	}
	for _, r := range results {
		for i, l := range r.Latency {
			server, memory, client, foreign := "-", "-", "", ""
			if i == 0 {
				client = fmt.Sprintf("%.2f", r.GeneratorCPUUS)
				foreign = formatForeign(r.ForeignCores)
			} else {
				server, memory = "", ""
			}
			if r.Server != nil && i == 0 {
				server = fmt.Sprintf("%.1f", r.Server.CPUUS)
				if r.Server.RSSAfter > 0 {
					memory = fmt.Sprintf("%.0f", float64(r.Server.RSSAfter)/(1<<20))
				}
			}
			us := func(v float64) string { return fmt.Sprintf("%.0f", v) }
			t.Rows = append(t.Rows, []string{
				r.Scenario, fmt.Sprint(l.Op), strconv.Itoa(r.Sessions), strconv.Itoa(r.Window),
				figure.Count(float64(l.Count) / max(r.Seconds, 1e-9)),
				us(l.P50US), us(l.P99US), us(l.P999US), us(l.MaxUS), server, client, memory, foreign,
			})
		}
	}
	if err := t.Write(w, width); err != nil {
		return err
	}
	for _, r := range results {
		if _, err := io.WriteString(w, r.Notes()); err != nil {
			return err
		}
	}
	return nil
}

// Notes returns lines of text for results that have no column in the table: session setup time, memory per session and all errors.
func (r *Result) Notes() string {
	var b strings.Builder
	if r.Interrupted {
		fmt.Fprintf(&b, "%s: interrupted after %.1f s\n", r.Scenario, r.Seconds)
	}
	if r.Scenario == "idle" {
		fmt.Fprintf(&b, "%s: %d sessions opened, handshake p50 %.0f us\n", r.Scenario, r.Opening.Count, r.Opening.P50US)
		if s := r.Server; s != nil {
			fmt.Fprintf(&b, "%s: server memory grew by %.1f KiB per session, server used %.1f%% of a core\n", r.Scenario,
				float64(s.RSSAfter-s.RSSBefore)/1024/float64(max(1, r.Sessions)), 100*s.Cores)
		}
	}
	if count, name := r.Operations(); count != r.Answers {
		fmt.Fprintf(&b, "%s: %s: %s per second", r.Scenario, name, figure.Value(float64(count)/max(r.Seconds, 1e-9)))
		if cpu, ok := r.ServerCPUUS(); ok {
			fmt.Fprintf(&b, ", %.1f us of server CPU each", cpu)
		}
		b.WriteByte('\n')
	}
	if r.Rate > 0 {
		fmt.Fprintf(&b, "%s: open loop at %s/s; latency is measured from when each request was due\n", r.Scenario, figure.Value(r.Rate))
	}
	b.WriteString(r.rateNotes() + r.originNotes())
	if r.Refused+r.Lost+r.Wrong > 0 {
		fmt.Fprintf(&b, "%s: %d refused, %d lost, %d wrong\n", r.Scenario, r.Refused, r.Lost, r.Wrong)
	}
	for _, m := range r.Messages {
		fmt.Fprintf(&b, "%s: %d times: %s\n", r.Scenario, m.Count, m.Text)
	}
	return b.String()
}

// formatForeign formats the CPU usage of other processes, in cores.
func formatForeign(cores float64) string {
	if cores < 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f", cores)
}
