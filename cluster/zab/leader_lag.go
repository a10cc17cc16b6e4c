package zab

import (
	"sort"

	"github.com/troupekeeper/troupe/messages"
)

// A leader measures how far its own log, its tree and its learners lag by comparing them with its earlier positions. A learner that keeps
// sending old acknowledgments is never silent, so timeouts between messages cannot detect a growing queue.
//
// The leader drops a lagging learner that the quorum does not need, which frees its queue. Scenario: leader/lag_learners.

// position is the leader's state at one time.
type position struct {
	at                  int64 // see progressLog.now
	proposed, committed messages.Zxid
	beat                uint64
}

// progressLog holds the leader's recent positions.
type progressLog struct {
	now       int64      // milliseconds for which the leader has been established, without the time in which the process was suspended
	positions []position // oldest first
}

// before returns the position of ms milliseconds ago, which is zero if the leader was not established then.
func (p *progressLog) before(ms int64) position {
	return p.last(func(x position) bool { return x.at < p.now-ms })
}

// last returns the newest position for which earlier is true.
func (p *progressLog) last(earlier func(position) bool) position {
	i := sort.Search(len(p.positions), func(i int) bool { return !earlier(p.positions[i]) })
	if i == 0 {
		return position{}
	}
	return p.positions[i-1]
}

// recordPosition advances the progress log by the time since the last tick.
func (h *leaderHealth) recordPosition(elapsed int64) {
	l := h.leader
	p := &h.progress
	p.now += min(elapsed, max(l.limits.Tick/2, 4*checkInterval.Milliseconds()))
	next, n := position{p.now, l.proposed, l.committed, l.syncs.beat}, len(p.positions)
	if n == 0 || next != (position{p.now, p.positions[n-1].proposed, p.positions[n-1].committed, p.positions[n-1].beat}) {
		p.positions = append(p.positions, next)
	}
	keep := max(hardStallFactor, int64(1)<<h.resignations) * l.limits.lagLimit()
	for len(p.positions) > 1 && p.positions[1].at < p.now-keep {
		p.positions = p.positions[1:]
	}
}

// learnerLag is the leader's measurement of one learner. Times are those of the progress log.
type learnerLag struct {
	upFor     int64         // time since the learner became up to date
	syncedFor int64         // duration of its synchronization
	received  messages.Zxid // a proposal that it has received, as its reply to a later heartbeat shows
	since     int64         // when that reply arrived
	slowUntil int64         // until this time, its disk counts as slow
}

// SlowDiskLimit returns the time for an fsync above which a disk is too slow for an election, in the unit of its arguments. A new term
// takes about ten fsyncs in sequence, and must be established within initLimit.
func SlowDiskLimit(initLimit, syncLimit int64) int64 { return min(syncLimit/2, initLimit/10) }

// measureLearner updates the measurement of a learner.
func (h *leaderHealth) measureLearner(s *learnerState, elapsed int64) {
	l := h.leader
	lag, p := &s.lag, &h.progress
	if s.phase != learnerUp {
		lag.syncedFor += elapsed
		return
	}
	lag.upFor += elapsed
	switch slow := SlowDiskLimit(l.limits.InitLimit, l.limits.SyncLimit); {
	case s.observer || s.acked >= lag.received:
		lag.received, lag.since = p.last(func(x position) bool { return x.beat < s.beat }).proposed, p.now
	case p.now-lag.since > slow:
		lag.slowUntil = p.now + 2*l.limits.SyncLimit
	}
}

// lags returns why a learner that is up to date lags, or "" if it does not. A proposal may wait for two fsyncs, so the limit for the log
// is twice as long.
func (h *leaderHealth) lags(s *learnerState) string {
	limit := h.leader.limits.lagLimit()
	switch {
	case s.beat < h.progress.before(limit).beat:
		return "it receives the leader's messages more than syncLimit late"
	case !s.observer && h.progress.now > s.disk.catchUpUntil && s.acked < h.progress.before(2*limit).committed:
		return "its transaction log is more than twice syncLimit behind the commits"
	}
	return ""
}

// dropLagging drops the learners that lag, which frees their queues.
func (h *leaderHealth) dropLagging() {
	l := h.leader
	l.each(func(s *learnerState) {
		// A learner measures its own lag, so it gets time for the transactions that were buffered during its synchronization.
		if s.phase != learnerUp || s.lag.upFor <= l.limits.lagLimit()+l.limits.InitLimit+s.lag.syncedFor {
			return
		}
		keepsUp := func(o *learnerState) bool { return o != s && o.phase == learnerUp && !o.full && h.lags(o) == "" }
		if reason := h.lags(s); reason != "" && l.quorum(keepsUp) {
			l.drop(s, reason)
		}
	})
}
