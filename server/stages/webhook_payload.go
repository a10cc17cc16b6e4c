package stages

import (
	"fmt"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

// webhookBody encodes the first n commits: as many as fit into maxBytes, and at least one.
func webhookBody(commits []custom.Commit, values bool, maxBytes int) (body []byte, n int, err error) {
	if gap := commits[0].Gap; gap != nil {
		return fmt.Appendf(nil, `{"type":"gap","after":"%v","to":"%v","cause":"%v","timeline":"%v","events":[]}`,
			gap.After, gap.To, commits[0].GapCause, commits[0].Timeline), 1, nil
	}
	const end = "]}"
	body = []byte(`{"type":"changes","events":[`)
	for ; n < len(commits); n++ {
		event, err := newWebhookEvent(&commits[n], values).JSON()
		if err != nil {
			return nil, 0, err
		}
		if n > 0 {
			if len(body)+1+len(event)+len(end) > maxBytes {
				break
			}
			body = append(body, ',')
		}
		body = append(body, event...)
	}
	return append(body, end...), n, nil
}

func newWebhookEvent(commit *custom.Commit, values bool) *Event {
	event := &Event{Zxid: commit.Zxid, Timeline: commit.Timeline, Time: commit.TimeMs, Session: commit.Session}
	for _, c := range commit.Changes {
		change := Change{Type: changeTypes[c.Op], Path: c.Path, Version: c.Version, Ephemeral: c.Ephemeral && c.Op == messages.OpCreate}
		if values {
			change.Data = c.Data
		}
		event.Changes = append(event.Changes, change)
	}
	return event
}
