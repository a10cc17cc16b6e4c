package zab

import "cmp"

// The failure detector accepts a quorum's replies to a Ping as promises (cluster/internal/detector/lease.go). They keep the lease alive
// while the election links are down, and while the quorum needs members that have no detector.

// pingTimes finds the time at which the newest Ping that a quorum has replied to was sent.
type pingTimes struct {
	pending   []sentBeat // a sample of the Pings without such replies, oldest first
	sampledAt int64
	repliedAt int64
	replied   uint64 // the number of that Ping
	contactAt int64  // the last contact with a quorum on either link; 0 without a failure detector
}

func (o *Limits) pingInterval() int64 { return min(o.Tick/2, cmp.Or(o.PingInterval, o.Tick)) }

// nextPing returns when the next Ping is due. That is a multiple of the interval, so that it shares a wakeup with other timers.
func (l *Leader) nextPing() int64 {
	interval := max(l.limits.pingInterval(), 1)
	return l.pinged - l.pinged%interval + interval
}

// confirmedBeat returns the Pong that a Ping confirms to a learner. That extends the leases of the learner's sessions, so a leader whose
// quorum has missed two Pings confirms no more than that quorum has replied to.
func (l *Leader) confirmedBeat(s *learnerState, now int64) uint64 {
	if p := &l.pings; p.contactAt != 0 && now-p.contactAt > l.limits.pingInterval()*5/2 {
		return min(s.beat, p.replied)
	}
	return s.beat
}

// sessionsConfirmedAt updates the last contact with a quorum, and returns the time for the leases of this server's own sessions
// (actors/connection/session_lease.go). The detector's lease is not enough, because followers whose links are reset keep no promise.
func (l *Leader) sessionsConfirmedAt(acknowledgedAt, now int64) int64 {
	p := &l.pings
	if l.isQuorumAlone() {
		p.contactAt = 0
		return 0
	}
	p.contactAt = max(cmp.Or(p.contactAt, now), p.repliedAt, acknowledgedAt) // a quorum has just established a new leader
	return p.contactAt + l.limits.pingInterval()
}

// sent records a Ping. Linearizable reads cause thousands per second, and a sample is enough.
func (p *pingTimes) sent(beat uint64, now int64) {
	if now-p.sampledAt >= checkInterval.Milliseconds() {
		p.pending, p.sampledAt = append(p.pending, sentBeat{beat, now}), now
	}
}

// update takes the learners' replies into account.
func (p *pingTimes) update(l *Leader) {
	for len(p.pending) > 0 && l.quorum(func(s *learnerState) bool { return s.beat >= p.pending[0].beat }) {
		p.repliedAt, p.replied, p.pending = p.pending[0].at, p.pending[0].beat, p.pending[1:]
	}
}
