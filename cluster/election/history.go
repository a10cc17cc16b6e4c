package election

import (
	"cmp"

	"github.com/troupekeeper/troupe/messages"
)

// History is the end of the history that a server can read. A roll call and troupe recover both use it to find the newest one.
type History struct {
	Epoch   uint32 // the server's currentEpoch
	Last    messages.Zxid
	Partial bool // the server may have lost the end of its log
}

// Compare returns a positive number if h is newer than other, a negative one if it is older, and otherwise 0.
//
// Complete histories have the order of votes. The epoch of a partial history does not prove that it still has the transactions of earlier
// epochs, so it wins only if its last zxid is higher too.
func (h History) Compare(other History) int {
	byZxid := cmp.Compare(h.Last, other.Last)
	if h.Epoch == other.Epoch || (h.Epoch > other.Epoch && h.Partial) || (other.Epoch > h.Epoch && other.Partial) {
		return byZxid
	}
	return cmp.Compare(h.Epoch, other.Epoch)
}

// leaveRollCall ends a roll call whose winner would truncate this server's partial history. Only troupe recover can choose that history.
func (e *Election) leaveRollCall(now int64) {
	if !e.outbox.absent {
		e.outbox.absent = true
		e.settings.abstains = true
		e.decide(e.search.nextRound(now), now)
	}
}
