package status

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// trail is a leader's record of its term: when it reached each zxid, and each learner's progress when it was last connected. It is used
// to compute how long a learner has been lagging or unreachable.
type trail struct {
	started  int64 // start of the term
	passed   []passed
	learners map[messages.ServerID]seen
	pending  passed // a proposal that was not committed at the last sample, and when it was first seen
}

type (
	passed struct {
		us   int64 // monotonic microseconds, like all times here
		zxid messages.Zxid
	}
	seen struct {
		us int64
		zab.LearnerStatus
	}
)

// trailKept is the number of zxid samples that are kept. At one sample per second, that covers an hour.
const trailKept = 3600

// sample records the state of a leader whose term started at the given time. A new term discards the previous one.
func (t *trail) sample(now, started int64, last messages.Zxid, learners []zab.LearnerStatus) {
	if t.learners == nil || t.started != started {
		*t = trail{started: started, learners: map[messages.ServerID]seen{}}
	}
	for _, l := range learners {
		t.learners[l.ID] = seen{now, l}
	}
	if n := len(t.passed); n > 0 && t.passed[n-1].zxid == last {
		return
	} else if n == 2*trailKept {
		t.passed = t.passed[:copy(t.passed, t.passed[trailKept:])]
	}
	t.passed = append(t.passed, passed{now, last})
}

// commitWait returns how many seconds the leader has at least been waiting for a commit. It must be called at every sample.
func (t *trail) commitWait(now int64, s zab.LeaderStatus) int64 {
	switch {
	case s.Committed >= s.Proposed:
		t.pending = passed{now, 0}
	case s.Committed >= t.pending.zxid:
		t.pending = passed{now, s.Proposed}
	}
	return (now - t.pending.us) / 1e6
}

// all returns the learners in ascending order of id. connected lists those that were connected at the last sample.
func (t *trail) all(now int64, last messages.Zxid, connected []zab.LearnerStatus) []Learner {
	list := []Learner{}
	for _, id := range slices.Sorted(maps.Keys(t.learners)) {
		l := t.learners[id]
		one := Learner{ID: id, Zxid: l.Acked.String(), LagZxids: missing(l.Acked, last), LagSeconds: t.since(now, l.Acked)}
		one.Connected = slices.ContainsFunc(connected, func(c zab.LearnerStatus) bool { return c.ID == id })
		if one.Connected {
			one.Synced = l.Synced
			one.RoundTripMs = float64(l.RoundTripUs) / 1000
		} else {
			one.AwaySeconds = (now - l.us) / 1e6
		}
		list = append(list, one)
	}
	return list
}

// missing counts the transactions that a learner lacks, given its zxid (has) and the leader's zxid (last). If the learner's zxid is
// from an earlier epoch, only the transactions of the current epoch are counted.
func missing(has, last messages.Zxid) int64 {
	switch {
	case has >= last:
		return 0
	case has.Epoch() == last.Epoch():
		return int64(last - has)
	}
	return int64(last.Counter())
}

// since returns the age in seconds of the leader's oldest transaction after the given zxid, or 0 if the leader had no later transaction
// at the last sample.
func (t *trail) since(now int64, has messages.Zxid) int64 {
	for _, p := range t.passed {
		if p.zxid > has {
			return (now - p.us) / 1e6
		}
	}
	return 0
}
