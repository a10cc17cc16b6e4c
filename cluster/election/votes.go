package election

import (
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// This file decides how a looking server votes, and when a quorum's votes elect a leader.
//
//   - A vote that another server relays may be outdated. A server therefore adopts only a credible vote, and never follows a candidate
//     until it has seen that candidate's own vote.
//   - Within a round, a server changes its vote only to a better candidate. If the candidate dies, the servers that voted for it start the
//     next round.
//   - A unanimous election ends immediately. ZooKeeper waits 200 ms for better votes after it has seen a quorum, but all reachable voters
//     usually agree by the time a quorum forms. The finalize wait, 50 ms by default, applies only if a voter has not replied.
//   - A server that may have lost data abstains: it has a new data directory, or db.autocreate is false. It sends the notifications of a
//     non-voter, which every release understands, and joins a leader that the others have elected. It counts toward quorums once that
//     leader's history is on its disk. The exception is a roll call (cluster/internal/roster/roll.go).
//
// Scenarios: history, round, failover, late_vote, abstain.

// firstContactMs is how long after its start a server assumes that voters that have never connected are running.
const firstContactMs = 1000

// votes reports whether this server takes part in the vote.
func (s *search) votes() bool { return s.servers.isVoter(s.o.Self) && !s.settings.abstains }

// casts is like votes, but is false while this server passes over itself.
func (s *search) casts() bool { return s.votes() && !s.suspicion.passesOver(s.o.Self) }

// reviseVote brings the round and the proposal up to date, and reports whether either has changed.
func (s *search) reviseVote() (changed bool) {
	resignationChanged := s.chooseSuspects()
	highest := s.highestRound()
	if resignationChanged || highest > s.outbox.round {
		s.enter(max(highest, s.outbox.round+1))
		changed = true
	}
	if s.adoptBestVote() {
		changed = true
	}
	if s.proposal.Leader != 0 && !s.credible(s.proposal) {
		// The candidate has failed, or lacks the history that it was said to have. A vote never gets worse within a round.
		if s.proposal.Leader == s.settings.designated {
			s.settings.designated = 0
		}
		s.enter(s.outbox.round + 1)
		changed = true
	}
	return changed
}

// enter starts a round with the vote that this server would cast without knowing any other vote.
func (s *search) enter(round uint64) {
	s.outbox.round = round
	s.proposal = messages.Vote{}
	if !s.casts() {
		return
	}
	own := s.settings.own
	if slices.ContainsFunc(s.servers.rules, func(rule quorum.Rule) bool { return rule.MayLead(s.o.Self) }) {
		s.proposal = own
	}
	if s.settings.designated != 0 {
		successor := messages.Vote{Leader: s.settings.designated, Epoch: own.Epoch, Zxid: own.Zxid}
		if s.credible(successor) {
			s.proposal = successor
		}
	}
}

// highestRound returns the highest round of any looking voter, or 0 if this server does not vote.
func (s *search) highestRound() (round uint64) {
	if !s.votes() {
		return 0
	}
	for _, n := range s.servers.heard { // iteration order does not matter
		if n.State == messages.Looking && s.servers.counts(n) {
			round = max(round, n.Round)
		}
	}
	return round
}

// adoptBestVote makes the best vote of this round the proposal, and reports whether that has changed it.
func (s *search) adoptBestVote() (changed bool) {
	if !s.casts() {
		return false
	}
	for _, n := range s.servers.notifications() {
		if n.State != messages.Looking || n.Round != s.outbox.round || !s.servers.counts(n) {
			continue
		}
		if s.servers.better(n.Vote, s.proposal) && s.credible(n.Vote) {
			s.proposal = n.Vote
			changed = true
		}
	}
	return changed
}

// credible reports whether this server may cast a vote: the candidate may lead, is reachable, and has not itself announced an older
// history. The sender of a vote may know the candidate's history only from other votes.
func (s *search) credible(vote messages.Vote) bool {
	switch {
	case !s.servers.mayLead(vote.Leader) || s.suspicion.passesOver(vote.Leader):
		return false
	case vote.Leader == s.o.Self:
		return vote == s.settings.own
	case !s.servers.reachable(vote.Leader):
		return false
	}
	n := s.servers.heard[vote.Leader]
	if n == nil || n.State != messages.Looking || n.Round != s.outbox.round {
		return true
	}
	if n.Vote.Leader != 0 && !s.servers.mayLead(n.Vote.Leader) && sameHistory(n.Vote, vote) {
		return true // the candidate prefers a server that this one does not list; a new round would only interrupt their election
	}
	// Votes only improve within a round, so the candidate's current vote is no worse than its vote for itself.
	return !s.servers.better(vote, n.Vote)
}

// conclude decides for the proposal if a quorum and the candidate itself support it, and no better vote is expected. Otherwise it returns
// nil. A candidate that already leads in this round has counted a quorum, of which this server may see only a part.
func (s *search) conclude(now int64) *outcome {
	candidate := s.proposal.Leader
	if candidate == 0 || !s.supports(candidate) || (!s.servers.quorum(s.supports) && !s.servers.leads(candidate)) {
		s.finalizeAt = 0
		return nil
	}
	if s.finalizeAt == 0 {
		s.finalizeAt = max(now+s.o.FinalizeWaitMs, s.servers.since+s.settings.absentVoterWaitMs)
	}
	nextCheck := now + max(s.o.FinalizeWaitMs, 1)
	switch {
	case s.awaitsData(now):
		s.finalizeAt = max(s.finalizeAt, nextCheck)
	case s.awaitsBetterVote(now):
		s.finalizeAt = max(s.finalizeAt, min(nextCheck, s.lateVoteUntil))
	case s.unanimous(now) || now >= s.finalizeAt:
		return &outcome{vote: s.proposal, round: s.outbox.round}
	}
	return nil
}

// supports reports whether a server supports the proposal in this round. A server that has decided for the candidate in this round does,
// whichever history it has announced for its leader since.
func (s *search) supports(id messages.ServerID) bool {
	if id == s.o.Self {
		return true
	}
	n := s.servers.heard[id]
	if n == nil || n.Round != s.outbox.round || !s.servers.counts(n) {
		return false
	}
	if n.State == messages.Looking {
		return n.Vote == s.proposal
	}
	return n.Vote.Leader == s.proposal.Leader
}

// unanimous reports whether all reachable voters support the proposal. Just after this server's start that means little, because the links
// come up one by one. During that time, a voter that has never connected must support the proposal too.
func (s *search) unanimous(now int64) bool {
	starting := now < s.servers.since+max(firstContactMs, s.settings.absentVoterWaitMs)
	for _, rule := range s.servers.rules {
		for _, id := range rule.Voters() {
			expected := s.servers.reachable(id) || (starting && !s.servers.met[id])
			if expected && !s.supports(id) {
				return false
			}
		}
	}
	return s.servers.quorum(s.supports)
}

// lateVoteMs is how long a decision waits for a connected voter that probably has a better history.
const lateVoteMs = 500

// expectsBetterVote reports whether a connected voter has yet to vote in this round, and probably has the best history: it has announced
// that history in an earlier round, or it was the leader until just now. A restore depends on the election of that server.
func (s *search) expectsBetterVote() bool {
	if s.servers.reachable(s.formerLeader) && s.servers.heard[s.formerLeader] == nil {
		return true
	}
	for _, n := range s.servers.heard { // iteration order does not matter
		votedForItself := n.State == messages.Looking && n.Round < s.outbox.round && n.Vote.Leader == n.From
		hasBetterHistory := !sameHistory(n.Vote, s.proposal) && s.servers.better(n.Vote, s.proposal)
		if votedForItself && hasBetterHistory && s.servers.counts(n) && s.credible(n.Vote) {
			return true
		}
	}
	return false
}

// awaitsBetterVote reports whether the search waits for such a voter. It waits once, for lateVoteMs.
func (s *search) awaitsBetterVote(now int64) bool {
	if s.proposal.Leader == 0 || !s.expectsBetterVote() {
		return false
	}
	if s.lateVoteUntil == 0 {
		s.lateVoteUntil = now + lateVoteMs
	}
	return now < s.lateVoteUntil
}
