package zab

import (
	"sort"

	"github.com/troupekeeper/troupe/messages"
)

// A leader measures how far its own log, its tree and its learners lag by comparing them with its earlier positions. A learner that keeps
// sending old acknowledgments is never silent, so timeouts between messages cannot detect a growing queue.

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
func (l *Leader) recordPosition(elapsed int64) {
	p := &l.progressLog
	p.now += min(elapsed, max(l.limits.Tick/2, 4*checkInterval.Milliseconds()))
	next, n := position{p.now, l.proposed, l.committed, l.syncs.beat}, len(p.positions)
	if n == 0 || next != (position{p.now, p.positions[n-1].proposed, p.positions[n-1].committed, p.positions[n-1].beat}) {
		p.positions = append(p.positions, next)
	}
	keep := max(hardStallFactor, int64(1)<<l.stall.resignations) * l.limits.lagLimit()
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

// measureLearner updates the measurement of a learner.
func (l *Leader) measureLearner(s *learnerState, elapsed int64) {
	lag, p := &s.lag, &l.progressLog
	if s.phase != learnerUp {
		lag.syncedFor += elapsed
		return
	}
	lag.upFor += elapsed
	// A new term takes about ten fsyncs in sequence, and must be established within initLimit.
	switch slow := min(l.limits.SyncLimit/2, l.limits.InitLimit/10); {
	case s.observer || s.acked >= lag.received:
		lag.received, lag.since = p.last(func(x position) bool { return x.beat < s.beat }).proposed, p.now
	case p.now-lag.since > slow:
		lag.slowUntil = p.now + 2*l.limits.SyncLimit
	}
}

// lags returns why a learner that is up to date lags, or "" if it does not. A proposal may wait for two fsyncs, so the limit for the log
// is twice as long.
func (l *Leader) lags(s *learnerState) string {
	limit := l.limits.lagLimit()
	switch {
	case s.beat < l.progressLog.before(limit).beat:
		return "it receives the leader's messages more than syncLimit late"
	case !s.observer && s.acked < l.progressLog.before(2*limit).committed:
		return "its transaction log is more than twice syncLimit behind the commits"
	}
	return ""
}

// dropLagging drops the learners that lag, which frees their queues, and stops a learner of an earlier release from serving old data.
func (l *Leader) dropLagging() {
	l.each(func(s *learnerState) {
		settled := s.lag.upFor > l.limits.lagLimit()+l.limits.InitLimit+s.lag.syncedFor
		// A learner that measures its own lag gets time for the transactions that were buffered during its synchronization.
		if s.phase != learnerUp || s.lag.upFor <= l.limits.lagLimit() || l.features.announced[s.id] && !settled {
			return
		}
		if reason := l.lags(s); reason != "" {
			l.dropUnlessNeeded(s, reason)
		} else if settled {
			delete(l.lagged, s.id)
		}
	})
}

// dropIfOutdated is called when a learner has stored the history. A learner of an earlier release serves as soon as it is up to date. If it
// has lagged before and that history is already too old, it must therefore synchronize again.
func (l *Leader) dropIfOutdated(server messages.ServerID) {
	s := l.learners[server]
	if s != nil && l.lagged[server] && !l.features.announced[server] && s.acked < l.progressLog.before(l.limits.lagLimit()).committed {
		l.dropUnlessNeeded(s, "its synchronization took longer than syncLimit, so its data is outdated again")
	}
}

func (l *Leader) dropUnlessNeeded(s *learnerState, reason string) {
	if !l.quorum(func(o *learnerState) bool { return o != s && o.phase == learnerUp && !o.full && l.lags(o) == "" }) {
		return
	}
	l.lagged[s.id] = true
	l.drop(s, reason)
}
