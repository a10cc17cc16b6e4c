package zab

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// A rejected write leaves no transaction, but its error reveals a state: "node exists", "bad version". A leader that has been replaced
// without noticing would reveal an old one. It could report that a lock node does not exist after another client was told that its create
// succeeded. A rejection therefore waits for proof that this server still led when it made the decision: a heartbeat round, as for a sync,
// or a quorum's acknowledgment of a later proposal.
//
// Rejections that are still waiting when leadership is transferred are dropped. No later write of their sessions has been committed, so
// their servers resubmit them to the successor like any other pending request.
//
// ZooKeeper logs an error transaction instead, at the cost of an fsync. Scenario: leader/rejections.

// rejected holds back the results of writes that prep has rejected.
func (l *Leader) rejected(m *messages.RemoteCompletions, now int64) {
	if !l.Active() {
		return
	}
	q := &l.syncs
	if q.round != 0 {
		q.nextRejections = append(q.nextRejections, m.Items...)
		return
	}
	q.rejections = append(q.rejections, m.Items...)
	q.round = l.beat(now)
	l.proved()
}

// releaseRejections sends the rejections that were decided before the given transaction was proposed. It must be called before the commit
// is announced, because a commit processor needs the outcome of a write before a later write of the same session is committed.
func (l *Leader) releaseRejections(committed messages.Zxid) {
	q := &l.syncs
	var released []messages.Completion
	release := func(c messages.Completion) bool {
		if c.After < committed {
			released = append(released, c)
		}
		return c.After < committed
	}
	q.rejections = slices.DeleteFunc(q.rejections, release)
	q.nextRejections = slices.DeleteFunc(q.nextRejections, release)
	if len(released) > 0 {
		l.complete(released)
	}
}
