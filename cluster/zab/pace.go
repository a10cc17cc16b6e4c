package zab

import (
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// A change of leader takes about eight round trips and four fsyncs in sequence, so fixed limits that suit one data center are too short for
// distant members or slow disks. Each member therefore derives its limits from its own measurements, and members need not agree on them.
// No limit on how long clients get answers depends on these measurements. Scenario: leader/transfer_pace.

// pace is what a server has measured of its ensemble, in milliseconds. The zero value gives the minimum of each limit.
type pace struct {
	// roundTrip is that of the slowest follower's heartbeats on a leader, and that of the link's first messages on a learner.
	roundTrip int64
	// commit is the average time from a proposal to its commit, which includes a quorum's queues and fsyncs.
	commit int64
}

// transferLimit returns how long each half of a leadership transfer may take: until the leader announces its successor, and until that
// successor is established.
func (p pace) transferLimit(o *Limits) time.Duration {
	return max(TransferLimit, time.Duration(min(10*p.roundTrip+3*p.commit, o.SyncLimit))*time.Millisecond)
}

// stragglerWait returns how long a new leader that has a quorum waits for another learner. It is at least the given time.
func (p pace) stragglerWait(o *Limits, minimum int64) int64 {
	return max(minimum, min(4*p.roundTrip+p.commit, o.EpochWait))
}

// dialTimeout returns how long an attempt to connect to the leader may take. TCP, TLS and SASL need up to five round trips together.
func (p pace) dialTimeout(limit time.Duration) time.Duration {
	return max(500*time.Millisecond, min(time.Duration(6*p.roundTrip)*time.Millisecond, limit))
}

// stopwatch measures how long a counter takes to reach a value, such as a zxid or the number of a heartbeat. It takes one sample at a time.
type stopwatch struct {
	goal  uint64 // 0 if no sample is in progress
	since int64
}

// start does nothing if a sample is in progress.
func (w *stopwatch) start(goal uint64, now int64) {
	if w.goal == 0 {
		w.goal, w.since = goal, now
	}
}

// reach completes the sample if the counter has reached its goal, and adds it to a moving average.
func (w *stopwatch) reach(counter uint64, now int64, average *int64) {
	if w.goal == 0 || counter < w.goal {
		return
	}
	w.goal = 0
	*average = (3**average + now - w.since) / 4
}

// learnerMeter holds a learner's measurements in progress.
type learnerMeter struct {
	dialedAt, linkedAt int64
	commits            stopwatch
}

// roundTrip estimates the round trip when the leader's epoch arrives. Opening the link takes at least two, and the epoch one more. Either
// may also have waited for the leader, so the lower estimate is the better one.
func (m *learnerMeter) roundTrip(now int64) int64 {
	return min((m.linkedAt-m.dialedAt)/2, now-m.linkedAt)
}

// measureRoundTrip times a follower's reply to a heartbeat.
func (l *Leader) measureRoundTrip(s *learnerState, m *messages.Pong, now int64) {
	if s.phase != learnerUp || s.observer {
		return
	}
	if s.trips == (stopwatch{}) {
		s.roundTrip = l.pace.roundTrip
	}
	s.trips.start(l.syncs.beat, l.pinged)
	s.trips.reach(m.Beat, now, &s.roundTrip)
	l.pace.roundTrip = 0
	for _, other := range l.learners { // iteration order does not matter
		l.pace.roundTrip = max(l.pace.roundTrip, other.roundTrip)
	}
}
