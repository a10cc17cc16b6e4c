package election

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// transferring returns the election of server 1. That server joined leader 3 in round 1 and now votes for server 3 again in round 2,
// because server 3 has ended epoch 3 by transferring leadership to itself.
func transferring(t *testing.T) (*Election, messages.Zxid) {
	t.Helper()
	e, last := looker(t), messages.MakeZxid(3, 5)
	e.Notified(notification(3, messages.Looking, 1, 3, 2, 0), 1)
	e.Settled(messages.Following, 3, 3, 0)
	e.Designate(3)
	e.Over(1, 3)
	e.Start(messages.Vote{Epoch: 3, Zxid: last}, 2)
	return e, last
}

// The old leader restarted its search after its followers had decided, so it announces round 2. That announcement must not be mistaken
// for the result of the transfer's election: the followers would stop voting, and the leader would find no quorum in round 3.
func TestTransferIgnoresTheOldLeaderInALaterRound(t *testing.T) {
	e, last := transferring(t)
	wantNobody(t, e.Notified(notification(2, messages.Looking, 2, 3, 3, last), 3))
	wantNobody(t, e.Notified(notification(3, messages.Leading, 2, 3, 3, 0), 4))
	wantNobody(t, e.Tick(100))
	wantNobody(t, e.Notified(notification(3, messages.Looking, 3, 3, 3, last), 101))
	wantElected(t, e.Notified(notification(3, messages.Leading, 3, 3, 3, last), 102),
		messages.Elected{State: messages.Following, Leader: 3, Round: 3})
}

// A server that missed the successor's vote joins it when the next epoch is announced.
func TestTransferWithoutTheVoteOfTheSuccessor(t *testing.T) {
	e, last := transferring(t)
	wantNobody(t, e.Notified(notification(3, messages.Leading, 2, 3, 3, last), 3))
	wantElected(t, e.Notified(notification(3, messages.Leading, 2, 3, 4, 0), 4),
		messages.Elected{State: messages.Following, Leader: 3, Round: 2})
}

// After a failed transfer the next search joins a leader of a later round, whatever its epoch.
func TestSearchAfterATransferJoinsAnyEpoch(t *testing.T) {
	e, last := transferring(t)
	e.Over(0, 3)
	e.Start(messages.Vote{Epoch: 3, Zxid: last}, 3)
	wantNobody(t, e.Notified(notification(2, messages.Following, 7, 3, 1, 0), 4))
	wantElected(t, e.Notified(notification(3, messages.Leading, 7, 3, 1, 0), 5),
		messages.Elected{State: messages.Following, Leader: 3, Round: 7})
}
