package zab

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// A rejected write leaves no transaction, but its error reveals a state: "node exists", "bad version". A leader that has been replaced
// without noticing would reveal an old one. It could report that a lock node does not exist after another client was told that its create
// succeeded. A rejection therefore waits for proof that this server still led when it made the decision: a heartbeat round, as for a sync,
// or a quorum's acknowledgment of a later proposal. The request of a paired follower is its own proof (follower_commit.go).
//
// Rejections that are still waiting when leadership is transferred are dropped. No later write of their sessions has been committed, so
// their servers resubmit them to the successor like any other pending request.
//
// If the leader fails, a later write of the session may still be committed, and the rejected one must then not run again. Waiting
// rejections are therefore sent as provisional ahead of the next proposal. A learner that has received the proposal also knows the error,
// and can use it if the proposal survives (actors/commit/provisional.go).
//
// ZooKeeper logs an error transaction instead, at the cost of an fsync. Scenario: leader/rejections.

// rejected holds back the results of writes that prep has rejected.
func (l *Leader) rejected(m *messages.RemoteCompletions, now int64) {
	if !l.Active() {
		return
	}
	if l.offers.paired(m.Server) {
		l.complete(m.Items)
		return
	}
	q := &l.syncs
	q.unannounced += len(m.Items)
	if q.round.beat != 0 {
		q.nextRejections = append(q.nextRejections, m.Items...)
		return
	}
	q.rejections = append(q.rejections, m.Items...)
	l.startRound(now)
}

// announceRejections sends provisional copies of the waiting rejections that were decided since the last proposal.
func (l *Leader) announceRejections() {
	q := &l.syncs
	if q.unannounced == 0 {
		return
	}
	newer := q.nextRejections[max(len(q.nextRejections)-q.unannounced, 0):]
	older := q.rejections[max(len(q.rejections)+len(newer)-q.unannounced, 0):]
	copies := slices.Concat(older, newer)
	q.unannounced = 0
	for i := range copies {
		copies[i].Ticket ^= messages.ProvisionalBit
	}
	l.complete(copies)
}

// releaseRejections sends the selected rejections. Those that were decided before a transaction was proposed must be sent before its commit
// or offer, because a commit processor needs the outcome of a write before a later write of the same session is committed.
func (l *Leader) releaseRejections(selected func(messages.Completion) bool) {
	q := &l.syncs
	var released []messages.Completion
	release := func(c messages.Completion) bool {
		if !selected(c) {
			return false
		}
		released = append(released, c)
		return true
	}
	q.rejections = slices.DeleteFunc(q.rejections, release)
	q.nextRejections = slices.DeleteFunc(q.nextRejections, release)
	if len(released) > 0 {
		l.complete(released)
	}
}
