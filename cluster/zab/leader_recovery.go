package zab

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// This file lets a leader reject servers whose data predates the ensemble's recovery from quorum loss (troupe recover). If such a
// server followed, the transactions that only it has would be truncated, and its operator may want to keep them. The survivors of the
// recovery may follow. So may any server that has accepted an epoch since the recovery, because that server has this ensemble's data.

// LeftBehind is the prefix of a learner's error when its leader has rejected it because its data predates a recovery.
const LeftBehind = "the ensemble has lost its majority and was recovered (troupe recover) without this server"

// leftBehindRemedy describes how an operator lets such a server rejoin.
const leftBehindRemedy = "stop it, move the troupe directory out of its dataDir and dataLogDir, and restart it to copy the ensemble's data"

// leftBehindReason returns the reason why a learner must not follow this leader, based on the epoch that the learner has accepted. It
// returns "" if the learner may follow.
func (l *Leader) leftBehindReason(m *messages.LearnerInfo) string {
	r := l.recovery
	if r == nil || m.AcceptedEpoch == 0 || m.AcceptedEpoch >= r.Epoch || r.Survived(m.Server) {
		return ""
	}
	return fmt.Sprintf("server %d has data from before this ensemble was recovered without it (troupe recover, epoch %d): %s",
		m.Server, r.Epoch, leftBehindRemedy)
}

// foreignHistory returns a reason to reject a learner whose history extends beyond the history that the ensemble was recovered from,
// because that history must not be truncated. It returns "" for any other learner.
func (l *Leader) foreignHistory(server messages.ServerID, m *messages.EpochAck) string {
	r, forked := l.recovery.ForkedFrom(m.CurrentEpoch, m.Last)
	if !forked {
		return ""
	}
	return fmt.Sprintf("server %d has data up to %v in epoch %d, but this ensemble was recovered from data up to %v in epoch %d (troupe "+
		"recover), so the transactions that only that server has would be lost. If that is acceptable, "+
		"%s", server, m.Last, m.CurrentEpoch, r.LastZxid, r.LastEpoch, leftBehindRemedy)
}
