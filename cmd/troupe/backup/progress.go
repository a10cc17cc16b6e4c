package backup

import (
	"fmt"
	"io"
	"os"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/troupe/shell/terminal"
	"github.com/troupekeeper/troupe/messages"
)

// progress reports the progress of a long operation on standard error. It redraws one line on a terminal and logs periodically
// otherwise.
type progress struct {
	line *terminal.Progress
	log  io.Writer // nil on a terminal
	next time.Time
}

// logInterval is the time between progress lines when standard error is not a terminal.
const logInterval = 10 * time.Second

func newProgress(cmd *cobra.Command) *progress {
	if isatty.IsTerminal(os.Stderr.Fd()) {
		return &progress{line: terminal.NewProgress(cmd.ErrOrStderr())}
	}
	return &progress{line: terminal.NewProgress(nil), log: cmd.ErrOrStderr(), next: time.Now().Add(logInterval)}
}

func (p *progress) show(what string, done, total int64) {
	text := fmt.Sprintf("%s: %s of %s", what, messages.FormatSize(done), messages.FormatSize(total))
	p.line.Show("%s", text)
	if p.log != nil && time.Now().After(p.next) {
		fmt.Fprintln(p.log, text)
		p.next = time.Now().Add(logInterval)
	}
}

func (p *progress) done() { p.line.Done() }
