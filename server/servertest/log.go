package servertest

import (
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
