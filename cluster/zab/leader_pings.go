package zab

// The failure detector accepts a quorum's replies to a Ping as promises (cluster/internal/detector/lease.go). They keep the lease alive
// while the election links are down, and while the quorum needs members that have no detector.

// pingTimes finds the time at which the newest Ping that a quorum has replied to was sent.
type pingTimes struct {
	pending   []sentBeat // a sample of the Pings without such replies, oldest first
	sampledAt int64
	repliedAt int64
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
		p.repliedAt, p.pending = p.pending[0].at, p.pending[1:]
	}
}
