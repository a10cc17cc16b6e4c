//go:build unix

package page

import (
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/messages"
)

// SetOutcome shows the verdict, the failures and the commit at the top of the page and of the picture. It replaces an earlier outcome.
// The zero Outcome shows nothing.
func (p *Page) SetOutcome(o load.Outcome) {
	p.banner = banner{Verdict: messages.Printable(o.Verdict), Commit: messages.Printable(o.Commit), Ink: inkWarning}
	switch o.Verdict {
	case load.VerdictPassed:
		p.banner.Ink = inkPassed
	case load.VerdictFailed:
		p.banner.Ink = inkFailed
	}
	for _, text := range o.Failures {
		p.banner.Failures = append(p.banner.Failures, messages.Printable(text))
	}
}
