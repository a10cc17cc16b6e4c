package backup

import (
	"time"

	"github.com/troupekeeper/troupe/bench/screen"
	"github.com/troupekeeper/troupe/messages"
)

// logInterval is the time between progress lines when standard error is not a terminal.
const logInterval = 10 * time.Second

func showBytes(p *screen.Progress, what string, done, total int64) {
	p.Show("%s: %s of %s", what, messages.FormatSize(done), messages.FormatSize(total))
}
