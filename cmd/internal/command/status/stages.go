package status

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/server/feature/status"
)

// writeStages prints one line per member and stage. It prints nothing if no member has a stage.
func writeStages(w io.Writer, r *status.Report) {
	if !slices.ContainsFunc(r.Members, func(m status.Member) bool { return m.Facts != nil && len(m.Facts.Stages) > 0 }) {
		return
	}
	rows := [][]string{{"member", "stage", "hook point", "policy", "state"}}
	for _, m := range r.Members {
		if m.Facts == nil {
			rows = append(rows, []string{idOf(m), "(unknown)", "-", "-", "-"})
			continue
		}
		for _, s := range m.Facts.Stages {
			rows = append(rows, []string{idOf(m), orDash(stageName(&s)), orDash(s.Place), orDash(s.Policy), orDash(stageState(&s))})
		}
		if len(m.Facts.Stages) == 0 {
			rows = append(rows, []string{idOf(m), "(" + "none" + ")", "-", "-", "-"})
		}
	}
	fmt.Fprintln(w)
	writeRows(w, rows)
}

func stageName(s *status.Stage) string { return strings.TrimSpace(s.ID + " " + s.Version) }

func stageState(s *status.Stage) string {
	text := s.State
	if text == "off" && slices.Contains(s.Roles, string(status.Leader)) && !slices.Contains(s.Roles, string(status.Follower)) {
		text += " (runs on the leader)"
	}
	if c := s.Consumer; c != nil {
		if c.Failing {
			text += ", retrying"
		}
		if c.Lag > 0 {
			text += fmt.Sprintf(", %d behind (%s)", c.Lag, status.Span(time.Duration(c.LagSeconds)*time.Second))
		}
		if c.Gaps > 0 {
			text += fmt.Sprintf(", gaps: %d", c.Gaps)
		}
	}
	if s.Failures > 0 {
		text += fmt.Sprintf(", failures: %d", s.Failures)
	}
	return text
}

// stageRows returns a member's stages as rows of label and value.
func stageRows(f *status.Facts) (rows [][2]string) {
	if len(f.Stages) == 0 {
		return [][2]string{{"stages", "none"}}
	}
	for _, s := range f.Stages {
		text := fmt.Sprintf("%s at %s, policy %s: %s", stageName(&s), orDash(s.Place), orDash(s.Policy), stageState(&s))
		rows = append(rows, [2]string{"stage", text})
		if s.LastError != "" {
			rows = append(rows, [2]string{"", "last error: " + s.LastError})
		}
	}
	return rows
}
