package zab

import "github.com/troupekeeper/troupe/messages"

// A leader that has kept its clients applies the end of its log only once it is established. Until then it has no digest of its history,
// and a learner that has restarted its pipeline waits for that digest before it acknowledges. If the quorum needs such a learner, the
// leader gives up its clients, and the next term starts from disk. Scenario: leader/in_place.

// inPlaceWaitMs is the minimum time that a leader waits for further learners to connect. A leader whose stage has panicked
// recovers quickly, and may promise before them.
const inPlaceWaitMs = 200

// promiseWaitMs limits the wait for a learner that has connected. If that learner's disk hangs, no write commits for this long.
const promiseWaitMs = 2000

// keptPipeline is the state of a leader that is not established yet, and whose clients have stayed connected since the last role.
type keptPipeline struct {
	treeBehind bool  // the tree lacks the end of the log
	desertedAt int64 // since when the connected servers are not a quorum; 0 while they are
}

// startBehind records that the pipeline is running, with a tree that may be at an earlier zxid than the log. It must be called directly
// after NewLeader.
func (l *Leader) startBehind(applied messages.Zxid) {
	l.establishing.pipeline = &keptPipeline{treeBehind: applied != l.last}
	l.digests.own.Zxid = applied
}

// endIfDigestNeeded ends the term if it cannot be established without a learner that waits for the digest. The next term starts from disk.
func (e *establishment) endIfDigestNeeded(now int64) {
	l := e.leader
	if !e.pipeline.treeBehind || e.step < savingCurrentEpoch || now-l.began < l.pace.stragglerWait(&l.limits, inPlaceWaitMs) {
		return
	}
	if !l.quorum(anyLearner) {
		return // without any quorum, a restart would not help
	}
	mayJoin := func(s *learnerState) bool {
		// A learner reports whether it has kept its pipeline only with its promise, which takes an fsync.
		awaited := s.phase < learnerPromised && now-l.began < min(l.limits.EpochWait, promiseWaitMs)
		return awaited || (s.moves != nil && s.moves.InPlace)
	}
	if !l.quorum(mayJoin) {
		const reason = "a server that is needed for a quorum has reloaded its data, so clients must reconnect"
		l.endTerm(reason, &RoleEnded{Reason: reason, Resumable: false})
	}
}

// endIfDeserted ends the term if the servers that have connected to a leader with waiting clients have left again. Otherwise this server
// would report that it leads until initLimit has passed.
func (e *establishment) endIfDeserted(now int64) {
	l, p := e.leader, e.pipeline
	switch {
	case l.quorum(anyLearner):
		p.desertedAt = 0
	case p.desertedAt == 0:
		p.desertedAt = now
	case now-p.desertedAt > l.limits.EpochWait:
		l.end("lost the connections to a quorum during the synchronization")
	}
}
