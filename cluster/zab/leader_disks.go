package zab

import "github.com/troupekeeper/troupe/messages"

// Members often have equal disks or share their storage, so a fault of one disk may be a fault of all. Giving up a role then only
// disconnects the readers. The leader therefore compares the disks before it resigns or drops a learner, and notifies each learner whether
// withdrawing would help (cluster/internal/peer/stall.go). Heartbeats need no disk, so the limits on the age of reads still hold.
//
// A voter that is not connected may have a working disk, and may be able to form a quorum out of this leader's reach. Scenarios:
// leader/stall_shared, leader/disk_full_leader.

const (
	// fasterFactor is how many times shorter the waits of a disk must be for it to be better than another. Idle members probe their disks at
	// different times, so a stall that they share has a different age on each.
	fasterFactor = 5
	// spaceReportMs is how long a learner may take to learn from its log that the disk is full.
	spaceReportMs = 1200
)

// SharedDiskFault notifies a learner's peer whether too many disks are as slow as this server's for a withdrawal to help.
type SharedDiskFault struct {
	Generation int
	Shared     bool
}

// faultShared asks a learner handler to send the result of the comparison to its learner.
type faultShared struct{ shared bool }

// diskWaits holds the recent ages of a server's oldest disk operation, in milliseconds. A slow disk must not appear fast between two
// operations, so each age is remembered for one to two periods.
type diskWaits struct {
	current            int64
	peak, previousPeak int64 // of the current period and of the one before
}

func (w *diskWaits) record(ms int64) { w.current, w.peak = ms, max(w.peak, ms) }
func (w *diskWaits) nextPeriod()     { w.previousPeak, w.peak = w.peak, w.current }
func (w *diskWaits) longest() int64  { return max(w.peak, w.previousPeak) }

// learnerDisk is the leader's knowledge of one learner's disk.
type learnerDisk struct {
	waits  diskWaits
	shared bool // the learner was last notified that its fault is shared
	// catchUpUntil is the time until which its log may lag. Shared disks recover one after another, and the last one has a backlog.
	catchUpUntil int64
	// hadSpace is true if the learner has reported free space after it had logged the transaction spaceAt.
	hadSpace bool
	spaceAt  messages.Zxid
}

// diskWaitReported records a learner's report.
func (h *leaderHealth) diskWaitReported(server messages.ServerID, m *messages.DiskWait) {
	if s := h.leader.learners[server]; s != nil {
		s.disk.waits.record(m.Ms)
	}
}

// compareDisks notifies the learners whose faults have started or ceased to be shared.
func (h *leaderHealth) compareDisks() {
	l := h.leader
	if h.progress.now-h.periodAt >= l.limits.SyncLimit {
		h.periodAt = h.progress.now
		h.waits.nextPeriod()
		l.each(func(s *learnerState) { s.disk.waits.nextPeriod() })
	}
	l.each(func(s *learnerState) {
		if shared := h.isShared(&s.disk.waits); shared != s.disk.shared {
			s.disk.shared = shared
			l.send(ToLearner, s.id, faultShared{shared})
		}
		if s.disk.shared {
			s.disk.catchUpUntil = h.progress.now + l.limits.lagLimit()
		}
	})
}

// isShared reports whether a disk is slow, and no quorum of better disks can exist, with this leader or without it.
func (h *leaderHealth) isShared(w *diskWaits) bool {
	l := h.leader
	limit := max(w.longest(), l.limits.SyncLimit) / fasterFactor
	if w.longest() < limit {
		return false
	}
	better := func(s *learnerState) bool { return !s.full && s.disk.waits.longest() < limit }
	if !h.full && h.waits.longest() < limit && l.quorum(better) {
		return false
	}
	return !h.othersMayBeQuorum(better)
}

// othersMayBeQuorum is like othersAreQuorum, but also counts the voters that are not connected.
func (h *leaderHealth) othersMayBeQuorum(has func(*learnerState) bool) bool {
	l := h.leader
	for _, rule := range l.rules {
		if !rule.Quorum(func(id messages.ServerID) bool {
			s := l.learners[id]
			return id != l.self && (s == nil || (!s.observer && has(s)))
		}) {
			return false
		}
	}
	return true
}

// inSync reports whether a learner is up to date and its disk responds.
func (l *Leader) inSync(s *learnerState) bool {
	return s.phase == learnerUp && s.disk.waits.current <= l.limits.SyncLimit
}

// spaceReported records the state of a learner's disk from its reply to a heartbeat.
func (s *learnerState) spaceReported(full bool) {
	s.full = full
	s.disk.hadSpace, s.disk.spaceAt = !full && s.lag.upFor >= spaceReportMs, s.acked
}

// DiskFull transfers leadership if the other voters may be a quorum with free disk space. Otherwise this leader continues and rejects
// writes. It must be called repeatedly while the disk is full.
func (l *Leader) DiskFull(now int64) {
	h := &l.health
	if !h.full {
		h.full, h.filledBy = true, l.proposed
	}
	h.seeksSuccessor = true
	h.transferIfFull(now)
}

// transferIfFull starts the transfer that DiskFull has asked for. Equal disks fill with the same transaction, so the leader first waits
// for a report from each follower that has logged it.
func (h *leaderHealth) transferIfFull(now int64) {
	l := h.leader
	if !h.full || !h.seeksSuccessor {
		return
	}
	hasSpace := func(s *learnerState) bool { return s.disk.hadSpace && s.disk.spaceAt >= h.filledBy }
	successor := l.bestSuccessor(hasSpace)
	if successor == 0 || !h.othersMayBeQuorum(hasSpace) {
		return
	}
	_ = l.TransferLeadership(successor, now) // one may be in progress already
	h.seeksSuccessor, l.transfer.full = false, l.transfer.to != 0
	l.transfer.fault = "its disk is full" // each transfer starts without a fault
}
