//go:build unix

package bottleneck

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// WriteText writes the report as text for a terminal of the given width. A width of 0 means unlimited.
func (r *LatencyReport) WriteText(w io.Writer, width int) error {
	if err := r.writeTables(w, width); err != nil {
		return err
	}
	_, err := io.WriteString(w, r.Result.Conclusion.Format(width))
	return err
}

func (r *LatencyReport) writeTables(w io.Writer, width int) error {
	if err := load.WriteTextWithin(w, []*load.Result{r.Result}, width); err != nil || r.Median.Servers == nil {
		return err
	}
	if _, err := io.WriteString(w, "\nWrite latency by stage, in us:\n"); err != nil {
		return err
	}
	stages := r.stageTable()
	if err := stages.Write(w, width); err != nil {
		return err
	}
	if ownRows := 3 + len(partNames); len(stages.Rows) > ownRows { // the heading, the latency and the network precede the stages
		if _, err := io.WriteString(w, "The rows of other servers overlap the stages\nabove them and are not part of the sum.\n"); err != nil {
			return err
		}
	}
	for _, s := range r.Servers {
		if err := s.writeText(w, width); err != nil {
			return err
		}
	}
	return nil
}

// stageTable returns a table with a column for each write and a row for each stage.
func (r *LatencyReport) stageTable() screen.Table {
	writes := slices.Concat([]Write{r.Median}, r.Slowest)
	heading := []string{"", "median"}
	for i := range r.Slowest {
		heading = append(heading, fmt.Sprintf("slowest %d", i+1))
	}
	t := screen.Table{Rows: [][]string{heading}}
	for i := len(heading) - 1; i > 2; i-- {
		t.Spare = append(t.Spare, i)
	}
	row := func(name string, value func(*Write) string) {
		cells := []string{name}
		for i := range writes {
			cells = append(cells, value(&writes[i]))
		}
		t.Rows = append(t.Rows, cells)
	}
	row("latency", func(w *Write) string { return figure.Count(float64(w.LatencyUS)) })
	row("network, client", func(w *Write) string { return figure.Count(float64(w.RestUS)) })
	for _, part := range partNames {
		row(part, func(w *Write) string { return figure.Count(float64(w.own().PartsUS[part])) })
	}
	for _, s := range r.Servers {
		r.addRemoteStages(s, row)
	}
	return t
}

// addRemoteStages adds the timings of a server that the client was not connected to. They come from a different clock, so they cannot
// be aligned with the other rows.
func (r *LatencyReport) addRemoteStages(s Server, row func(name string, value func(*Write) string)) {
	of := func(w *Write) *Stages {
		i := slices.IndexFunc(w.Servers, func(at Stages) bool { return at.Admin == s.Admin && !at.Own })
		if i < 0 {
			return nil
		}
		return &w.Servers[i]
	}
	if !slices.ContainsFunc(append(slices.Clone(r.Slowest), r.Median), func(w Write) bool { return of(&w) != nil }) {
		return
	}
	row(s.name(), func(*Write) string { return "" })
	for _, part := range partNames[1 : len(partNames)-1] { // this server neither read the request nor sent the reply
		row(part, func(w *Write) string {
			if at := of(w); at != nil {
				return figure.Count(float64(at.PartsUS[part]))
			}
			return "-"
		})
	}
}

func (s *Server) name() string {
	address := s.Admin // a client port has no scheme
	if _, rest, ok := strings.Cut(address, "://"); ok {
		address = rest
	}
	if s.Leader {
		return "leader " + address
	}
	return address
}

// writeText writes the busy time of a server's actors.
func (s *Server) writeText(w io.Writer, width int) error {
	if _, err := fmt.Fprintf(w, "\nBusy time per write, %s:\n", s.name()); err != nil {
		return err
	}
	t := screen.Table{Rows: [][]string{{"actor", "us/write", "loop"}}, Spare: []int{2}}
	for _, a := range s.Actors {
		if a.USPerWrite >= minShown {
			t.Rows = append(t.Rows, []string{a.Name, fmt.Sprintf("%.2f", a.USPerWrite), a.Loop})
		}
	}
	if err := t.Write(w, width); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "waiting for fsyncs: %s us/write\n", figure.Value(s.FsyncUS))
	return err
}

// minShown is the busy time per write, in microseconds, below which an actor is omitted.
const minShown = 0.01
