package zab

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// An acknowledgment is measured for each transaction that it covers for the first time, including those that are already committed.
func TestNewlyAckedTransactions(t *testing.T) {
	r := newTerm(t)
	r.establish(2)
	r.propose(1, 4)
	first := r.l.proposed - 3
	count := func(server messages.ServerID, upTo messages.Zxid) (n int) {
		m := &messages.Ack{Server: server, Zxid: upTo}
		r.l.newlyAcked(m, func(items []messages.Proposal) { n += len(items) })
		r.l.Ack(m, r.now)
		return n
	}
	for _, c := range []struct {
		server messages.ServerID
		upTo   messages.Zxid
		want   int
	}{{1, first + 1, 2}, {2, first, 1}, {2, first + 3, 3}, {2, first + 3, 0}, {1, first + 3, 2}} {
		if n := count(c.server, c.upTo); n != c.want {
			t.Errorf("server %d acknowledges %v: %d transactions are new, want %d", c.server, c.upTo, n, c.want)
		}
	}
}
