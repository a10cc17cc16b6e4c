package messages

import (
	"strings"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/messages/text"
)

// MaxReasonBytes is the maximum length of a rejection's reason. A longer reason is truncated and ends with "…".
const MaxReasonBytes = 1024

// Rejection identifies the custom stage that rejected a request, and holds the stage's reason. It accompanies the error code and is never
// stored in the transaction log.
type Rejection struct {
	Stage  string // the stage's id
	Reason string // valid UTF-8, but not escaped; empty if the stage gave no reason
	// Reply is true if the stage rejected a reply and closed the connection. The request may have been executed in that case.
	Reply bool
}

// NewRejection returns a Rejection whose texts are valid UTF-8 of at most MaxReasonBytes.
func NewRejection(stage, reason string) *Rejection {
	return &Rejection{Stage: boundText(stage), Reason: boundText(reason)}
}

// boundText returns a copy, so that a short result does not keep a long text in memory.
func boundText(text string) string {
	const ellipsis = "…"
	truncated := len(text) > MaxReasonBytes
	text = strings.ToValidUTF8(text[:min(len(text), MaxReasonBytes)], string(utf8.RuneError))
	if !truncated && len(text) <= MaxReasonBytes {
		return strings.Clone(text)
	}
	end := min(len(text), MaxReasonBytes-len(ellipsis))
	for end < len(text) && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + ellipsis
}

// Error returns one line that is safe to print, such as "rejected by stage frozen: /ice is read-only".
func (r *Rejection) Error() string {
	line := "rejected by stage " + r.Stage
	if r.Reply {
		line = "reply " + line
	}
	if r.Reason != "" {
		line += ": " + r.Reason
	}
	return text.Printable(line)
}
