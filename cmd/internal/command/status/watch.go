package status

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// frame is the result of one poll, in each form that --watch prints.
type frame struct {
	document any             // for --json
	write    func(io.Writer) // for a terminal
	line     string          // for a pipe
	key      string          // line is printed only if key has changed
}

// follow polls until Ctrl-C. Members may come and go, so each poll uses whichever member responds.
func (c *command) follow(ctx context.Context, poll func() frame) error {
	out := c.cmd.OutOrStdout()
	terminal := isTerminal(out) && !c.JSON
	tick := time.NewTicker(c.every)
	defer tick.Stop()
	last := ""
	for {
		f := poll()
		if ctx.Err() != nil {
			return nil
		}
		var err error
		switch {
		case c.JSON:
			err = json.NewEncoder(out).Encode(f.document)
		case terminal:
			err = c.redraw(out, f.write)
		case f.key != last:
			last = f.key
			_, err = fmt.Fprintf(out, "%s %s", time.Now().Format(time.RFC3339), f.line)
		}
		if err != nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// reportFrame polls the status once. If no member responds, the JSON document is a placeholder report with the status down.
func (c *command) reportFrame(ctx context.Context) frame {
	r, err := c.fetch(ctx)
	f := frame{line: changes(r, err), write: func(w io.Writer) { c.write(w, r) }}
	if f.key = f.line; err != nil {
		r = &status.Report{Verdict: status.Down, Summary: "no member reports its status: " + err.Error(), Time: time.Now().UTC(),
			Uncertain: true, Findings: []status.Finding{}, Members: []status.Member{}}
		f.write = func(w io.Writer) {
			fmt.Fprintf(w, "unknown: no member reports its status\n%s\n", printable(err.Error()))
		}
	}
	f.document = document(r)
	return f
}

// redraw overwrites the screen without clearing it first, to avoid flicker.
func (c *command) redraw(out io.Writer, write func(io.Writer)) error {
	const home, restOfLine, restOfScreen = "\x1b[H", "\x1b[K", "\x1b[J"
	var s bytes.Buffer
	write(&s)
	fmt.Fprintf(&s, "\n%s, every %v; press Ctrl-C to stop\n", time.Now().Format(time.TimeOnly), c.every)
	lines := strings.ReplaceAll(text.PrintableLines(s.String()), "\n", restOfLine+"\n")
	_, err := io.WriteString(screen.Raw(out), home+lines+restOfScreen)
	return err
}

// changes returns the line that --watch prints to a pipe: the health status, the leader and the findings. It omits durations, which
// would change on every poll.
func changes(r *status.Report, failed error) string {
	if failed != nil {
		return "unknown: no member reports its status\n"
	}
	text := fmt.Sprintf("%s: ", verdict(r))
	if r.Leader != 0 {
		text += fmt.Sprintf("leader is server %d, ", r.Leader)
	}
	text += fmt.Sprintf("%d of %d voters in sync", r.VotersInStep, r.Voters)
	for _, f := range r.Findings {
		text += "; " + f.Code
		if f.Member != 0 {
			text += fmt.Sprintf(" on server %d", f.Member)
		}
	}
	return text + "\n"
}
