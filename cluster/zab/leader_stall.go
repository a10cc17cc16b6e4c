package zab

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// A leader gives up the leadership when its disk, its tree or its commits stall, even though its followers still reply. A new term costs
// several fsyncs on a quorum, so an election may never end if the other voters are too few or are slow too. In that case the leader
// continues for as long as it makes some progress, or as no quorum can have better disks (leader_disks.go). The only voter never resigns. A
// leader whose disk or tree stalls first tries a transfer, and otherwise steps down. Scenario: leader/stall_leader.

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

// leaderHealth detects that the leader stalls or that a learner lags (leader_lag.go), and then gives up the leadership or drops the
// learner.
type leaderHealth struct {
	leader   *Leader
	progress progressLog

	// The state of this server.
	diskMs  int64         // age of the oldest disk operation if the disk is stalled, otherwise 0
	applied messages.Zxid // the last transaction in this server's tree
	serves  bool          // applied is valid
	full    bool          // this server's disk is full
	fullAt  int64         // when a full disk last held up this log or the commits, in the time of the progress log

	waits          diskWaits
	periodAt       int64         // when the current period of all diskWaits started, in the time of the progress log
	filledBy       messages.Zxid // the last proposal when the disk became full
	seeksSuccessor bool          // no transfer has started since the last report of the full disk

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
func (h *leaderHealth) diskStalled(ms int64) {
	l := h.leader
	h.diskMs = ms
	h.waits.record(ms)
	if ms > 0 && !l.Active() && !l.isQuorumAlone() {
		h.stepDown("a disk operation has not returned within syncLimit")
	}
}

// check applies the limits on lag to this server and to its learners. The argument elapsed is the time since the last call.
func (h *leaderHealth) check(elapsed, now int64) {
	l := h.leader
	if !l.Active() {
		return
	}
	before := h.progress.now
	h.recordPosition(elapsed)
	l.each(func(s *learnerState) { h.measureLearner(s, h.progress.now-before) })
	h.compareDisks()
	h.transferIfFull(now)
	if h.full || l.noSpace {
		h.fullAt = h.progress.now
	}
	if h.othersAreQuorum(func(s *learnerState) bool { return s.phase == learnerUp }) {
		h.quorumAt = h.progress.now
	} else if h.quorumAt == 0 || h.progress.now-h.quorumAt > l.limits.SyncLimit {
		h.aloneAt = h.progress.now
	}
	reason := h.stalled(1)
	switch {
	case l.isQuorumAlone():
		h.dropLagging()
	case h.reason != "":
		if l.transfer.to == 0 { // the transfer was canceled
			h.stepDown(h.reason)
		}
	case reason != "" && h.othersAreQuorum(h.canTakeOver):
		h.reason = reason
		if l.transfer.to == 0 && l.TransferLeadership(0, now) != nil {
			h.stepDown(reason)
		}
	case h.stalled(hardStallFactor) != "":
		h.stepDown(h.stalled(hardStallFactor))
	case reason == "":
		h.checkCommits()
	}
}

// stalled returns which part of this server has stalled for longer than the given multiple of syncLimit, or "" if none has. A
// disk counts only if others may be better. A stalled tree always counts, because it answers reads with old data.
func (h *leaderHealth) stalled(factor int64) string {
	l := h.leader
	limit, p := factor*l.limits.SyncLimit, &h.progress
	backlog := max(factor, 2) * l.limits.SyncLimit // a proposal may wait for two fsyncs
	switch {
	case h.serves && h.applied < p.before(limit).committed:
		return "committed transactions have not been applied within syncLimit"
	case h.isShared(&h.waits):
	case h.diskMs >= limit:
		return "a disk operation has not returned within syncLimit"
	case l.durable < p.before(backlog).committed && p.now-h.fullAt > backlog:
		return "the transaction log is more than twice syncLimit behind the commits"
	case factor == hardStallFactor && l.durable < p.before(limit).proposed && p.now-h.fullAt > limit &&
		!l.everyVoter(func(s *learnerState) bool { return s.phase == learnerUp }):
		// The commits never get ahead of a log that the quorum needs. The missing voters may be able to form a faster quorum.
		return "a proposal has not been logged within three times syncLimit"
	}
	return ""
}

// checkCommits steps down if a proposal has waited too long for followers whose disks are fast. The cause is then probably this server's
// network, so a transfer could not finish either.
func (h *leaderHealth) checkCommits() {
	l := h.leader
	limit, p := l.limits.lagLimit()<<h.resignations, &h.progress
	if l.committed < p.before(limit).proposed && p.now-h.fullAt > limit &&
		p.now-h.aloneAt > limit && h.othersAreQuorum(h.canTakeOver) {
		h.slowCommits = true
		h.stepDown(fmt.Sprintf("a proposal has not been committed within %d ms (syncLimit)", limit))
		return
	}
	h.dropLagging()
}

// canTakeOver reports whether a learner's disk is fit for a new term.
func (h *leaderHealth) canTakeOver(s *learnerState) bool {
	return !s.full && !s.disk.shared && s.lag.slowUntil <= h.progress.now
}

// othersAreQuorum is like quorum, but does not count this server.
func (h *leaderHealth) othersAreQuorum(has func(*learnerState) bool) bool {
	l := h.leader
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

// stepDown ends the term and closes the links itself, because the peer postpones the end of a role while it waits for the disk.
func (h *leaderHealth) stepDown(reason string) {
	l := h.leader
	if l.ended {
		return
	}
	l.each(func(s *learnerState) {
		l.send(ToLearner, s.id, &DropLearner{Reason: "the leader is stepping down: " + reason})
	})
	l.end("%s: stepping down", reason)
}
