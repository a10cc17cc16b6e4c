package detector

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// Only the reply to a heartbeat of the current term is a promise. Another one may carry a time from the clock of an earlier process.
func TestOnlyRepliesOfThisTermExtendTheLease(t *testing.T) {
	const term, began, now = 7, 100_000, 100_500
	ensemble := Ensemble{Rules: []quorum.Rule{quorum.NewMajority([]messages.ServerID{1, 2, 3, 4, 5})}}
	for name, c := range map[string]struct {
		from    messages.ServerID
		term    uint64
		extends bool
	}{
		"this term":                    {3, term, true},
		"an earlier term":              {3, term - 1, false},
		"a server without a heartbeat": {5, term, false},
	} {
		d := New(Options{Self: 1, TimeoutMs: 1000, SyncLimitMs: 10_000, Contacts: &Contacts{}})
		d.SetRole(1, term)
		for _, id := range []messages.ServerID{2, 3, 4} {
			d.LinkUp(id, 1, true, began)
		}
		before := d.Update(ensemble, began).Lease.UntilMs
		d.Receive(2, &messages.HeartbeatAck{From: 2, Term: term, SentMs: now, TimeoutMs: 1000}, now)
		d.Receive(c.from, &messages.HeartbeatAck{From: c.from, Term: c.term, SentMs: now, TimeoutMs: 1000}, now)
		if after := d.Update(ensemble, now).Lease.UntilMs; (after > before) != c.extends {
			t.Errorf("%s: the end of the lease was %d and is %d", name, before, after)
		}
	}
}
