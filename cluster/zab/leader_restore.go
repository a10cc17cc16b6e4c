package zab

import "github.com/troupekeeper/troupe/messages"

// A restore replaces the leader's state once no proposal is in flight. The learners are not notified. The leader is re-elected because
// its history is then the longest, and synchronizes them as any new leader does.

type (
	// Finish asks a leader to end its term once all proposals are committed. Failed is called, at most once, if the leader continues
	// instead.
	Finish struct{ Failed func(error) }
	// Finished reports to the peer that the leader has ended its term at Zxid. The links to the learners are still up.
	Finished struct {
		Generation int
		Zxid       messages.Zxid
	}
)

// Finish starts ending the term for a restore, or returns the reason why it cannot.
func (l *Leader) Finish(now int64) error {
	err := l.TransferLeadership(l.self, now)
	l.transfer.silent = l.transfer.silent || err == nil
	return err
}

func (l *Leader) finish() {
	l.endTerm("this server's state is being replaced by a backup", &Finished{Zxid: l.committed})
}
