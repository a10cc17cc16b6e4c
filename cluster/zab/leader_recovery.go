package zab

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// How a leader keeps those out who belong to the time before its ensemble lost its majority and was recovered (troupe recover). What such
// a server has that the survivors lack would be cut off, and its operator may want it. A survivor may follow, and so may who has promised
// an epoch since: it has got this ensemble's data.

// LeftBehind begins what a learner says when its leader has kept it out for that reason.
const LeftBehind = "the ensemble has lost its majority and was recovered (troupe recover) without this server"

// leftBehind is what a person can do about it.
const leftBehind = "stop it, set the folder troupe in its dataDir and dataLogDir aside, and start it again: it copies the data then"

// keptOut says why a learner that has promised an epoch may not follow; "": it may.
func (l *Leader) keptOut(m *messages.LearnerInfo) string {
	r := l.recovery
	if r == nil || m.AcceptedEpoch == 0 || m.AcceptedEpoch >= r.Epoch || r.Survived(m.Server) {
		return ""
	}
	return fmt.Sprintf("server %d has data of before this ensemble was recovered without it (troupe recover, epoch %d): %s",
		m.Server, r.Epoch, leftBehind)
}

// foreignHistory says why a learner's history may not be cut: it goes further than that with which the ensemble was recovered.
func (l *Leader) foreignHistory(server messages.ServerID, m *messages.EpochAck) string {
	r, forked := l.recovery.ForkedFrom(m.CurrentEpoch, m.Last)
	if !forked {
		return ""
	}
	return fmt.Sprintf("server %d has data up to %v of epoch %d, and this ensemble was recovered with those up to %v of epoch %d (troupe "+
		"recover): what is in it alone would be lost. If that may be, %s", server, m.Last, m.CurrentEpoch, r.LastZxid, r.LastEpoch, leftBehind)
}
