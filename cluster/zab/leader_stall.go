package zab

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// A leader gives up the leadership when its disk, its tree or its commits stall, even though its followers still reply. A new term costs
// several fsyncs on a quorum, so an election may never end if the other voters are too few or are slow too. In that case the leader
// continues for as long as it makes some progress. The only voter never resigns.

const (
	// hardStallFactor is the multiple of syncLimit after which a stalled leader steps down even if it knows no healthy quorum. Such a quorum
	// may exist among servers that cannot reach this leader.
	hardStallFactor = 3
	// maxResignations limits how often the limit for commits is doubled.
	maxResignations = 5
	// ownLogWaitMs is how long a transfer to another server waits for this server's log. The successor does not need it, but this server
	// cannot keep its clients without it.
	ownLogWaitMs = 500
)

// leaderStall is the leader's view of its own health.
type leaderStall struct {
	diskMs  int64         // age of the oldest disk operation if the disk is stalled, otherwise 0
	applied messages.Zxid // the last transaction in this server's tree
	serves  bool          // applied is valid
	full    bool          // this server's disk is full
	fullAt  int64         // when a full disk last held up this log or the commits, in the time of the progress log
	// The other voters were last an available quorum at quorumAt, and have last been missing for a whole syncLimit at aloneAt. A slow link
	// breaks again and again, so shorter absences do not count.
	quorumAt, aloneAt int64
	reason            string // why this leader is resigning; "" if it is not
	// resignations counts this server's recent terms that ended because of slow commits. Each doubles the limit for commits, so that
	// elections stop if the network is slow for every leader.
	resignations int
	slowCommits  bool // this term has ended for that reason
}

// diskStalled records the age of a stalled disk operation, or 0 when the stall has ended.
func (l *Leader) diskStalled(ms int64) {
	l.stall.diskMs = ms
	if ms > 0 && !l.Active() && !l.quorum(func(*learnerState) bool { return false }) {
		l.stepDown("a disk operation has not returned within syncLimit")
	}
}

// checkProgress applies the limits on lag to this server and to its learners. The argument elapsed is the time since the last call.
func (l *Leader) checkProgress(elapsed, now int64) {
	if !l.Active() {
		return
	}
	before := l.progressLog.now
	l.recordPosition(elapsed)
	l.each(func(s *learnerState) { l.measureLearner(s, l.progressLog.now-before) })
	if l.stall.full || l.noSpace {
		l.stall.fullAt = l.progressLog.now
	}
	if l.othersAreQuorum(func(s *learnerState) bool { return s.phase == learnerUp }) {
		l.stall.quorumAt = l.progressLog.now
	} else if l.stall.quorumAt == 0 || l.progressLog.now-l.stall.quorumAt > l.limits.SyncLimit {
		l.stall.aloneAt = l.progressLog.now
	}
	switch reason := l.stalled(1); {
	case l.quorum(func(*learnerState) bool { return false }):
		l.dropLagging()
	case l.stall.reason != "":
		if l.transfer.to == 0 { // the transfer was canceled
			l.stepDown(l.stall.reason)
		}
	case reason != "" && l.othersAreQuorum(l.canTakeOver):
		if l.stall.reason = reason; l.transfer.to == 0 && l.TransferLeadership(0, now) != nil {
			l.stepDown(reason)
		}
	case l.stalled(hardStallFactor) != "":
		l.stepDown(l.stalled(hardStallFactor))
	case reason == "":
		l.checkCommits()
	}
}

// stalled returns which part of this server has stalled for longer than the given multiple of syncLimit, or "" if none has.
func (l *Leader) stalled(factor int64) string {
	limit, p := factor*l.limits.SyncLimit, &l.progressLog
	backlog := max(factor, 2) * l.limits.SyncLimit // a proposal may wait for two fsyncs
	switch {
	case l.stall.diskMs >= limit:
		return "a disk operation has not returned within syncLimit"
	case l.durable < p.before(backlog).committed && p.now-l.stall.fullAt > backlog:
		return "the transaction log is more than twice syncLimit behind the commits"
	case factor == hardStallFactor && l.durable < p.before(limit).proposed && p.now-l.stall.fullAt > limit &&
		!l.everyVoter(func(s *learnerState) bool { return s.phase == learnerUp }):
		// The commits never get ahead of a log that the quorum needs. The missing voters may be able to form a faster quorum.
		return "a proposal has not been logged within three times syncLimit"
	case l.stall.serves && l.stall.applied < p.before(limit).committed:
		return "committed transactions have not been applied within syncLimit"
	}
	return ""
}

// checkCommits steps down if a proposal has waited too long for followers whose disks are fast. The cause is then probably this server's
// network, so a transfer could not finish either.
func (l *Leader) checkCommits() {
	limit, p := l.limits.lagLimit()<<l.stall.resignations, &l.progressLog
	if l.committed < p.before(limit).proposed && p.now-l.stall.fullAt > limit &&
		p.now-l.stall.aloneAt > limit && l.othersAreQuorum(l.canTakeOver) {
		l.stall.slowCommits = true
		l.stepDown(fmt.Sprintf("a proposal has not been committed within %d ms (syncLimit)", limit))
		return
	}
	l.dropLagging()
}

// canTakeOver reports whether a learner's disk is fit for a new term.
func (l *Leader) canTakeOver(s *learnerState) bool {
	return !s.full && s.lag.slowUntil <= l.progressLog.now
}

// othersAreQuorum is like quorum, but does not count this server.
func (l *Leader) othersAreQuorum(has func(*learnerState) bool) bool {
	for _, rule := range l.rules {
		if !rule.Quorum(func(id messages.ServerID) bool {
			s := l.learners[id]
			return s != nil && !s.observer && !s.isNew && has(s)
		}) {
			return false
		}
	}
	return true
}

// stepDown ends the term and closes the links itself, because the peer may be blocked on the disk.
func (l *Leader) stepDown(reason string) {
	if l.ended {
		return
	}
	l.each(func(s *learnerState) {
		l.send(ToLearner, s.id, &DropLearner{Reason: "the leader is stepping down: " + reason})
	})
	l.end("%s: stepping down", reason)
}

// awaitsOwnLog reports whether a transfer must still wait for this server's log.
func (l *Leader) awaitsOwnLog() bool {
	t := &l.transfer
	optional := t.to != l.self && !t.silent && !t.full && (l.stall.reason != "" || l.ticked-t.began >= ownLogWaitMs)
	return l.durable != l.proposed && !optional
}
