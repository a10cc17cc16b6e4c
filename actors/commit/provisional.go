package commit

import (
	"sort"

	"github.com/troupekeeper/troupe/messages"
)

// A leader sends a rejection only once it has proof that it still leads, and it may fail before that. It therefore sends a provisional copy
// ahead of its next proposal (cluster/zab/leader_rejections.go). The copy has no effect unless the leader fails.
//
// If that proposal is in the new leader's history, no later leader had committed anything when the write was rejected. The state that
// caused the rejection was then current, and the client gets the original error in that state, whatever its reason was.

// provisionalRejection is the provisional copy of a rejection, and the epoch of the leader that has sent it.
type provisionalRejection struct {
	outcome messages.Completion
	epoch   uint32
}

// noteProvisional records a completion that has no waiting request, if it is a provisional rejection.
func (c *Processor) noteProvisional(outcome messages.Completion) {
	outcome.Ticket ^= messages.ProvisionalBit
	if q := c.byRequest.get(outcome.Ticket); q != nil {
		q.find(outcome.Ticket).provisional = &provisionalRejection{outcome, c.epoch}
	}
}

// confirmProvisional completes the writes whose provisional rejection the missed transactions prove, and discards the other copies.
func (c *Processor) confirmProvisional(missed []messages.Proposal) {
	var confirmed []messages.Completion
	c.eachWaiting(func(item *queuedRequest) {
		p := item.provisional
		item.provisional = nil
		if p == nil || item.outcome != nil || p.outcome.After < c.last {
			return
		}
		next := sort.Search(len(missed), func(i int) bool { return missed[i].Header.Zxid > p.outcome.After })
		if next < len(missed) && missed[next].Header.Zxid.Epoch() == p.epoch {
			confirmed = append(confirmed, p.outcome)
		}
	})
	c.Completed(confirmed)
}
