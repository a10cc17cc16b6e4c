package election

import "github.com/troupekeeper/troupe/messages"

// transfers recognizes notifications about leaders that have transferred their leadership, and so cannot be joined.
type transfers struct {
	endedRound uint64 // the leaders that were elected in this round and in earlier ones have ended
	endedEpoch uint32 // the epoch of the last of them
	// currentEpoch is the epoch that ended with the transfer that caused the latest search; 0 if that search had another cause.
	currentEpoch uint32
	lookedIn     map[messages.ServerID]uint32 // the epoch of each server's vote when it last looked for a leader
}

// record implements Election.Over.
func (t *transfers) record(round uint64, epoch uint32) {
	if round > t.endedRound {
		t.endedRound, t.endedEpoch = round, epoch
	}
	t.currentEpoch = 0
	if round != 0 {
		t.currentEpoch = epoch
	}
}

func (t *transfers) note(n *messages.Notification) {
	if n.State == messages.Looking {
		t.lookedIn[n.From] = n.Vote.Epoch
	}
}

// outdates reports whether a notification is about a leader that has ended.
//
// The round alone does not show that: a leader that restarted its search after a follower had decided announces a later round than that
// follower knows. The epoch alone does not either, because the next leader announces the old epoch until it is established. But the next
// leader has looked for a leader in that epoch, which the old one has not. If that notification was lost with a link, this server joins
// when the next epoch is announced.
func (t *transfers) outdates(n *messages.Notification) bool {
	if n.State == messages.Leading && n.Vote.Epoch <= t.currentEpoch && t.lookedIn[n.From] < t.currentEpoch {
		return true
	}
	return n.State != messages.Looking && n.Round <= t.endedRound && n.Vote.Epoch <= t.endedEpoch
}
