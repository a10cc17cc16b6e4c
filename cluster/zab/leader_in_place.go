package zab

import "github.com/troupekeeper/troupe/messages"

// A leader that has kept its clients applies the end of its log only once it is established. Until then it has no digest of its history,
// and a learner that has restarted its pipeline waits for that digest before it acknowledges.

// inPlaceWaitMs is how long a leader waits for learners that have kept their pipelines. A leader whose stage has panicked recovers quickly,
// and may promise before them.
const inPlaceWaitMs = 200

// endIfDigestNeeded ends the term if it cannot be established without such a learner. The next term starts from disk.
func (l *Leader) endIfDigestNeeded(now int64) {
	if now-l.began < inPlaceWaitMs || !l.treeBehind || l.phase != leaderBeginsEpoch && l.phase != leaderSynchronise {
		return
	}
	inPlace := func(s *learnerState) bool { return s.credentials == nil || s.moves != nil && s.moves.InPlace }
	if l.quorum(func(*learnerState) bool { return true }) && !l.quorum(inPlace) { // without any quorum, a restart would not help
		l.needsRestart = true
		l.end("a server that is needed for a quorum has reloaded its data or runs an earlier release, so clients must reconnect")
	}
}

// endIfDeserted ends the term if the servers that have connected to a leader with waiting clients have left again. Otherwise this server
// would report that it leads until initLimit has passed.
func (l *Leader) endIfDeserted(now int64) {
	switch {
	case !l.inPlace || l.quorum(func(*learnerState) bool { return true }):
		l.desertedAt = 0
	case l.desertedAt == 0:
		l.desertedAt = now
	case now-l.desertedAt > l.limits.EpochWait:
		l.end("lost the connections to a quorum during the synchronization")
	}
}

// lastQuorumContact returns the latest time at which a quorum is known to have followed this leader.
// Each tick records the result, because silent learners are dropped before the term ends.
func (l *Leader) lastQuorumContact() int64 {
	latest := max(l.began, l.quorumHeard)
	if l.quorum(func(*learnerState) bool { return false }) {
		return max(latest, l.ticked)
	}
	for _, candidate := range l.learners {
		if candidate.heard > latest && l.quorum(func(s *learnerState) bool { return s.phase == learnerUp && s.heard >= candidate.heard }) {
			latest = candidate.heard
		}
	}
	return min(latest, l.ticked) // after a stall, the messages that were just read are old
}

// startBehind records that the pipeline is running, with a tree that may be at an earlier zxid than the log.
func (l *Leader) startBehind(applied messages.Zxid) {
	l.inPlace, l.treeBehind, l.digests.own.Zxid = true, applied != l.last, applied
}
