package servertest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// printedLogLines is how many lines of each member's log a failed test prints.
const printedLogLines = 40

func (m *Member) logFile() string { return filepath.Join(m.Dir(), "log") }

func (m *Member) openLog() (*os.File, error) {
	return os.OpenFile(m.logFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
}

// Log returns the output of all runs of the member. Troupe logs JSON lines, from the level info. Log may be called on any goroutine.
func (m *Member) Log() string {
	text, _ := os.ReadFile(m.logFile()) // there is no file before the first start
	return string(text)
}

// AwaitLog waits until Log contains the text.
func (m *Member) AwaitLog(text string) {
	m.e.t.Helper()
	Eventually(m.e.t, m.String()+" logs "+text, func() bool { return strings.Contains(m.Log(), text) })
}

func (m *Member) printLog() {
	if lines := slices.Collect(strings.Lines(m.Log())); len(lines) > 0 {
		m.e.t.Logf("the end of the log of %v:\n%s", m, strings.Join(lines[max(0, len(lines)-printedLogLines):], ""))
	}
}

// checkLog fails the test if the member has logged a panic, because supervision hides panics from clients.
func (m *Member) checkLog() {
	if m.e.options.Panics {
		return
	}
	for line := range strings.Lines(m.Log()) {
		if strings.Contains(line, "panicked") || strings.Contains(line, "goroutine ") {
			m.e.t.Errorf("%v logged: %s", m, line)
			return
		}
	}
}

// AwaitLinks waits until each running voter in the test's process, or with Production, has an election link to all others. Members can
// serve before that, but a change of leader may then elect another member than the chosen one, or disconnect clients. AwaitLinks reads the
// members' logs, so it does not work if Options.Change replaces the logger.
func (e *Ensemble) AwaitLinks() {
	e.t.Helper()
	voters := slices.DeleteFunc(e.Founders()[:e.options.Voters], func(m *Member) bool {
		return !m.Running() || (m.Program != nil && e.options.Profile != Production)
	})
	for _, m := range voters {
		for _, other := range voters {
			if other != m {
				Eventually(e.t, fmt.Sprintf("%v has an election link to %v", m, other), func() bool { return m.linkedTo(other) })
			}
		}
	}
}

// linkedTo reports whether the last log line about the election link to another member says that the link is up.
func (m *Member) linkedTo(other *Member) (up bool) {
	about := fmt.Sprintf(`"component":"election peer","server":%d,`, other.ID)
	for line := range strings.Lines(m.Log()) {
		if strings.Contains(line, about) && strings.Contains(line, `"message":"election link `) {
			up = strings.Contains(line, `"message":"election link up"`)
		}
	}
	return up
}
