//go:build unix

package page

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/internal/summary"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/messages/text"
)

// SetOutcome shows the verdict, the failures, the conclusion and the commit at the top of the page and of the picture. It replaces an
// earlier outcome. The zero Outcome shows nothing.
func (p *Page) SetOutcome(o load.Outcome) {
	p.banner = banner{Verdict: text.Printable(o.Verdict), Commit: text.Printable(o.Commit), Ink: inkWarning}
	switch o.Verdict {
	case load.VerdictPassed:
		p.banner.Ink = inkPassed
	case load.VerdictFailed:
		p.banner.Ink = inkFailed
	}
	if c := o.Conclusion; c != nil {
		p.banner.Conclusion = strings.Split(strings.TrimSpace(c.Format(0)), "\n")
		outside := func(cause string) bool { return cause == load.LimitGenerator || cause == "machine" }
		if o.Verdict == load.VerdictPassed && slices.ContainsFunc(c.Causes, outside) {
			p.banner.Verdict += ", but the servers may be faster than measured"
			p.banner.Ink = inkWarning
		}
	}
	for _, s := range o.Failures {
		if o.Conclusion != nil {
			s = summary.WithoutLimit(s)
		}
		p.banner.Failures = append(p.banner.Failures, text.Printable(s))
	}
}
