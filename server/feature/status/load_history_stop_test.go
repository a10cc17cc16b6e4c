package status

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestAShutdownIsNotLostContact(t *testing.T) {
	at := func(second int64, member messages.ServerID, kind string, subject messages.ServerID) record {
		return record{Member: member, Us: second * secondUs, Event: &event{Kind: kind, Subject: subject}}
	}
	stop := at(10, 2, eventStop, 2)
	for name, c := range map[string]struct {
		records []record
		want    string
	}{
		"a follower restarts":      {[]record{stop, at(11, 2, eventStart, 2), at(12, 1, eventLoss, 2)}, "stop start"},
		"the leader shuts down":    {[]record{at(9, 1, eventLoss, 1), stop, at(10, 1, eventElection, 0)}, "stop election"},
		"it crashes after a start": {[]record{stop, at(11, 2, eventStart, 2), at(16, 1, eventLoss, 2)}, "stop start loss"},
		"another member crashes":   {[]record{stop, at(10, 1, eventElection, 0), at(11, 1, eventLoss, 3)}, "stop election loss"},
		"the quorum is lost":       {[]record{stop, at(11, 1, eventLoss, 1)}, "stop loss"},
		"a much later loss":        {[]record{stop, at(60, 1, eventLoss, 2)}, "stop loss"},
	} {
		var kinds []string
		for _, e := range chartsOf(c.records, 100*secondUs, 100_000).Events {
			kinds = append(kinds, e.Kind)
		}
		if got := strings.Join(kinds, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
