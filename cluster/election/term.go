package election

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// This file follows the term that an election has started, to notice early that it cannot succeed, and to learn from how it ended.

const (
	// goneGraceMs is how long a follower waits for a leader that is looking again, because it is often elected a second time.
	goneGraceMs = 200
	// youngTermMs is the age up to which a broken election link ends a role that is not established. An older role has connected to its
	// leader, and may be in the middle of a long synchronization.
	youngTermMs = 1500
	// slowFailureMs is the time from which a term that was never established counts as wasted.
	slowFailureMs = 500
	// goodTermMs is the length of a term after which all earlier failures are forgotten.
	goodTermMs = 60_000
	// lateVoteMs is how long a decision waits for a connected voter that probably has a better history.
	lateVoteMs = 500
)

// LeaderGone notifies the peer actor, once, that the leader of its role does not lead.
type LeaderGone struct{ Reason string }

// term is this server's role since the last decision.
type term struct {
	leader      messages.ServerID // 0: there is no role
	round       uint64
	began       int64
	established bool
	stalled     bool  // see Start.Stalled
	goneAt      int64 // when LeaderGone is due; 0: the leader seems to lead
	reported    bool
}

// established records that this server's role serves.
func (e *Election) established() {
	e.term.established, e.lastNeeded = true, neededJoin{}
}

// watchLeader reports a leader that has died or has started another election. Its followers would otherwise notice only by a timeout.
func (e *Election) watchLeader(now int64) {
	t := &e.term
	if t.leader == 0 || t.leader == e.o.Self || t.reported {
		return
	}
	reason := ""
	switch n := e.heard[t.leader]; {
	case n != nil && n.State == messages.Looking && n.Round > t.round:
		reason = "is looking for a leader again"
	case !e.up[t.leader] && !t.established && now-t.began <= youngTermMs:
		reason = "is unreachable"
	}
	switch {
	case reason == "":
		t.goneAt = 0
	case t.goneAt == 0:
		t.goneAt = now + goneGraceMs
	case now >= t.goneAt:
		t.goneAt, t.reported = 0, true
		e.out.gone = &LeaderGone{Reason: fmt.Sprintf("the elected leader, server %d, %s", t.leader, reason)}
	}
}

// reviewTerm records how the last role has ended.
func (e *Election) reviewTerm(now int64) {
	t, s := e.term, &e.suspicion
	e.term, e.formerLeader = term{}, 0
	s.splitAt, s.pardonAt = 0, 0
	if t.established && now-t.began >= goodTermMs {
		clear(s.suspects)
	}
	record, known := s.suspects[t.leader]
	switch self := t.leader == e.o.Self; {
	case t.leader == 0 || e.bootstrap || !self && !e.up[t.leader]:
	case t.established && !t.stalled:
		delete(s.suspects, t.leader)
		if !self && e.transferEpoch == 0 {
			e.formerLeader = t.leader
		}
	case self && !t.established && !known:
		// Only an established term shows that the other voters have the data, and so may elect a leader without this server.
	case !t.established && now-t.began < slowFailureMs:
		s.raise(t.leader, 1)
	default:
		record.score, record.timeouts, record.round = record.score+suspectScore, record.timeouts+1, t.round
		if record.timeouts > 1 {
			record.avoidUntil = now + max(2*e.o.SyncLimitMs, minAvoidMs)
		}
		s.suspects[t.leader] = record
	}
}

// expectsBetterVote reports whether a connected voter has yet to vote in this round, and probably has the best history: it has announced
// that history in an earlier round, or it was the leader until just now. A restore depends on the election of that server.
func (e *Election) expectsBetterVote() bool {
	if id := e.formerLeader; e.up[id] && e.heard[id] == nil && !e.disputed[id] {
		return true
	}
	for id, n := range e.heard { // iteration order does not matter
		if n.State == messages.Looking && n.Round < e.round && n.Vote.Leader == id && e.counts(id, n) && e.credible(n.Vote) &&
			(n.Vote.Epoch != e.proposal.Epoch || n.Vote.Zxid != e.proposal.Zxid) && e.better(n.Vote, e.proposal) {
			return true
		}
	}
	return false
}

// awaitsBetterVote reports whether the search waits for such a voter. It waits once, for lateVoteMs.
func (e *Election) awaitsBetterVote(now int64) bool {
	if e.proposal.Leader == 0 || !e.expectsBetterVote() {
		return false
	}
	if e.lateVoteUntil == 0 {
		e.lateVoteUntil = now + lateVoteMs
	}
	return now < e.lateVoteUntil
}
