package status

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/screen"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/status"
)

// follow polls the status until Ctrl-C. Members may come and go, so each poll uses whichever member responds.
func (c *command) follow(ctx context.Context) error {
	out := c.cmd.OutOrStdout()
	terminal := isTerminal(out) && !c.JSON
	tick := time.NewTicker(c.every)
	defer tick.Stop()
	last := ""
	for {
		r, err := c.fetch(ctx)
		if ctx.Err() != nil {
			return nil
		}
		switch {
		case c.JSON:
			err = line(out, r, err)
		case terminal:
			err = c.redraw(out, r, err)
		default:
			if now := changes(r, err); now != last {
				last = now
				_, err = fmt.Fprintf(out, "%s %s", time.Now().Format(time.RFC3339), now)
			} else {
				err = nil
			}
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

// line writes a report as one line of JSON. If no member responded, it writes a placeholder report with the status down.
func line(out io.Writer, r *status.Report, failed error) error {
	if failed != nil {
		r = &status.Report{Verdict: status.Down, Summary: "no member reports its status: " + failed.Error(), Time: time.Now().UTC(),
			Findings: []status.Finding{}, Members: []status.Member{}}
	}
	return json.NewEncoder(out).Encode(document(r))
}

// redraw overwrites the screen without clearing it first, to avoid flicker.
func (c *command) redraw(out io.Writer, r *status.Report, failed error) error {
	const home, restOfLine, restOfScreen = "\x1b[H", "\x1b[K", "\x1b[J"
	var text bytes.Buffer
	if failed != nil {
		fmt.Fprintf(&text, "unknown: no member reports its status\n%s\n", printable(failed.Error()))
	} else {
		c.write(&text, r)
	}
	fmt.Fprintf(&text, "\n%s, every %v; press Ctrl-C to stop\n", time.Now().Format(time.TimeOnly), c.every)
	lines := strings.ReplaceAll(messages.PrintableLines(text.String()), "\n", restOfLine+"\n")
	_, err := io.WriteString(screen.Raw(out), home+lines+restOfScreen)
	return err
}

// changes returns the line that --watch prints to a pipe: the health status, the leader and the findings. It omits durations, which
// would change on every poll.
func changes(r *status.Report, failed error) string {
	if failed != nil {
		return "unknown: no member reports its status\n"
	}
	text := fmt.Sprintf("%s: ", r.Verdict)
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
