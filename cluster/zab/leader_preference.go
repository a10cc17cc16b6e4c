package zab

import "github.com/troupekeeper/troupe/messages"

// Elections ignore where the members are, so a distant tie-breaker may lead. With leader.prefer, a leader that is not preferred transfers
// the leadership to a preferred voter that has been fit to lead for a minute.
//
// Each process decides once, from its own configuration, whether it is preferred, and announces that as messages.FeaturePreferred. A
// preferred leader never transfers by this rule, so files that disagree cannot pass the leadership back and forth.
//
// A leader cannot see whether its successor will last: it may never be established, or it may crash or resign later. Every attempt
// therefore starts a backoff for that successor, which outlives the term and grows while the leadership keeps coming back.
// Scenarios: leader/preference*.

const (
	// preferAfterMs is how long a preferred voter must have been fit, and how long the last attempt and reconfiguration must be ago.
	preferAfterMs = 60_000
	// The time between two attempts with the same successor doubles from the minimum to the maximum.
	minPreferBackoffMs = 2 * 60_000
	maxPreferBackoffMs = 64 * 60_000
)

// preferBackoff is the record of this server's transfers to one preferred member.
type preferBackoff struct {
	ms    int64 // the current backoff; 0 before the first attempt
	until int64
}

// attempted starts the next backoff. It starts again from the minimum if no attempt was needed for a long time.
func (b *preferBackoff) attempted(now int64) {
	if now-b.until > maxPreferBackoffMs {
		b.ms = 0
	}
	b.ms = min(max(2*b.ms, minPreferBackoffMs), maxPreferBackoffMs)
	b.until = now + b.ms
}

// preferBackoffs holds the backoffs by server id. It outlives the terms of one process, and only the current leader uses it.
type preferBackoffs [256]preferBackoff

// leaderPreference moves the leadership to a preferred member.
type leaderPreference struct {
	leader   *Leader
	backoffs *preferBackoffs
	members  messages.Zxid // the version of the newest membership at the last check
}

// check measures the preferred learners, and starts a transfer if one is due. It returns the successor, or 0. It must be called after
// each Tick.
func (p *leaderPreference) check(now int64, checks *PreferenceChecks) messages.ServerID {
	l := p.leader
	if !l.Active() {
		return 0
	}
	// A learner that is synchronizing would have to start again, and a reconfiguration is often followed by another one.
	busy := l.features.own&messages.FeaturePreferred != 0 || l.noSpace || l.health.reason != "" || l.leaving.reason != ""
	changing := l.transfer.to != 0 || l.change != nil || l.members.Version != p.members
	p.members = l.members.Version
	due := false
	for _, s := range l.learners { // iteration order does not matter
		busy = busy || s.phase != learnerUp
		if changing || s.fitSince == 0 || !p.fit(s) {
			s.fitSince = l.health.progress.now
		}
		due = due || p.due(s)
	}
	if !due || busy {
		return 0
	}
	if checks == nil {
		checks = &PreferenceChecks{}
	}
	if checks.KeepsLeadership != nil && checks.KeepsLeadership() {
		return 0
	}
	to := l.bestSuccessor(func(s *learnerState) bool {
		if !p.due(s) {
			return false
		}
		s.refused = checks.CanLead != nil && !checks.CanLead(s.id)
		return !s.refused
	})
	if to == 0 || l.TransferLeadership(to, now) != nil {
		return 0
	}
	p.backoffs[to].attempted(now)
	return to
}

// fit reports whether a learner is preferred, and keeps up well enough for a transfer to finish in time.
func (p *leaderPreference) fit(s *learnerState) bool {
	l := p.leader
	if s.reported&messages.FeaturePreferred == 0 || !l.maySucceed(s.id) {
		return false
	}
	earlier := l.health.progress.before(min(l.transferLimit().Milliseconds(), l.limits.lagLimit()))
	return s.beat >= earlier.beat && s.acked >= earlier.proposed && l.health.canTakeOver(s) &&
		s.disk.waits.current <= SlowDiskLimit(l.limits.InitLimit, l.limits.SyncLimit)
}

// favors reports whether a learner takes precedence as the successor in any transfer.
func (p *leaderPreference) favors(s *learnerState) bool {
	return p.fit(s) && p.leader.ticked >= p.backoffs[s.id].until
}

// due reports whether a learner is a reason for a transfer.
func (p *leaderPreference) due(s *learnerState) bool {
	return p.leader.health.progress.now-s.fitSince >= preferAfterMs && p.favors(s)
}
