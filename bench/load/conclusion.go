//go:build unix

package load

import (
	"slices"

	"github.com/troupekeeper/troupe/messages/text"
)

// Conclusion states what limited a run.
type Conclusion struct {
	// Causes has one entry, or several if the evidence cannot separate them. "troupe help benchmarking" lists the values.
	Causes []string `json:"causes"`
	// Text names the causes in one sentence, Evidence gives the measurements, and Next suggests what to try.
	Text     string `json:"text"`
	Evidence string `json:"evidence"`
	Next     string `json:"next"`
}

// Format returns three lines that are safe to print, wrapped at width unless that is 0. It returns "" for nil.
func (c *Conclusion) Format(width int) string {
	if c == nil {
		return ""
	}
	line := func(label, s string) string { return wrap(label+text.Printable(s)+"\n", width) }
	return line("conclusion: ", c.Text) + line("evidence: ", c.Evidence) + line("next: ", c.Next)
}

// ConclusionOf returns the conclusion of the first result that has failed, or else that of the slowest one, or nil if they have none.
func ConclusionOf(results []*Result) *Conclusion {
	var chosen *Result
	for _, r := range results {
		if r.Conclusion == nil || (chosen != nil && len(chosen.Failures) > 0) {
			continue
		}
		if chosen == nil || len(r.Failures) > 0 || r.Main().P50US >= chosen.Main().P50US {
			chosen = r
		}
	}
	if chosen == nil {
		return nil
	}
	c := *chosen.Conclusion
	if slices.ContainsFunc(results, func(r *Result) bool { return r.Scenario != chosen.Scenario }) {
		c.Text = "(" + chosen.Scenario + ") " + c.Text
	}
	return &c
}
