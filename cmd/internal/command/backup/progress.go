package backup

import (
	"time"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// logInterval is the time between progress lines when standard error is not a terminal.
const logInterval = 10 * time.Second

func showBytes(p *screen.Progress, what string, done, total int64) {
	p.Show("%s: %s of %s", what, text.FormatSize(done), text.FormatSize(total))
}
