package election

import (
	"cmp"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// The candidate with the best history may be unable to lead: it may reach too few voters, or lose the large packets that carry its
// history. A server therefore suspects a candidate that has wasted a term or an election, and passes over it while the other connected
// voters are a quorum. That is as safe as a broken link to the candidate, because any quorum has every committed transaction.
//
// Nothing is suspected during a bootstrap or a roll call, where one server may have the only copy of the data.

const (
	// suspectScore is the score at which a candidate is passed over. A failure that took time adds that much, and a quick one adds 1.
	suspectScore = 4
	// splitVoteMs is how long a server votes for a candidate that the other looking voters do not accept.
	splitVoteMs = 1000
	// pardonMs is how long a server looks in vain for another leader before it votes for a suspect again.
	pardonMs = 3000
	// minAvoidMs is longer than an attempt to connect to a leader, so that the other voters give up the leader in the meantime.
	minAvoidMs = 4000
)

// suspect is the record of a candidate's recent failures. It is deleted when the link to the candidate breaks, because an unreachable
// candidate is not elected anyway, and may be repaired when it returns.
type suspect struct {
	score int
	// timeouts counts this server's roles under the suspect that have failed slowly.
	timeouts int
	// Until avoidUntil, this server does not join the term in which the last of them failed.
	round      uint64
	avoidUntil int64
}

// suspicion is the election's knowledge of candidates that cannot lead.
type suspicion struct {
	suspects   map[messages.ServerID]suspect
	passedOver []messages.ServerID // the highest score first; may include this server
	// These are the times at which a condition that has held since the previous input takes effect; 0: it does not hold.
	splitAt, pardonAt, avoidAt int64
}

// PassedOver precedes *messages.Elected if this server leads although it suspects connected candidates. Their histories may be newer,
// and must not end the term. The peer actor keeps the list for that term only.
type PassedOver struct{ IDs []messages.ServerID }

func (s *suspicion) raise(id messages.ServerID, score int) {
	record := s.suspects[id]
	record.score += score
	s.suspects[id] = record
}

func (s *suspicion) passesOver(id messages.ServerID) bool { return slices.Contains(s.passedOver, id) }

// quorumWithout reports whether the connected voters that are not listed, and are not known to abstain, are a quorum. Voters that still
// follow a leader count, because they notice its failure a little later.
func (e *Election) quorumWithout(ids ...messages.ServerID) bool {
	return e.quorum(func(id messages.ServerID) bool {
		n := e.heard[id]
		abstains := n != nil && n.State == messages.Looking && n.Vote.Leader == 0
		return !slices.Contains(ids, id) && (id == e.o.Self || e.up[id] && !e.disputed[id] && !abstains)
	})
}

// chooseSuspects decides which candidates are passed over: those with the highest scores, as long as a quorum remains. It reports whether
// this server has started or stopped abstaining.
func (e *Election) chooseSuspects() bool {
	s := &e.suspicion
	resigned := s.passesOver(e.o.Self)
	s.passedOver = nil
	if e.bootstrap || e.rollCall || !e.votes() {
		return resigned
	}
	ids := slices.Sorted(maps.Keys(s.suspects))
	slices.SortStableFunc(ids, func(a, b messages.ServerID) int { return cmp.Compare(s.suspects[b].score, s.suspects[a].score) })
	for _, id := range ids {
		if with := append(slices.Clone(s.passedOver), id); s.suspects[id].score >= suspectScore && e.quorumWithout(with...) {
			s.passedOver = with
		}
	}
	if !s.passesOver(e.o.Self) {
		delete(s.suspects, e.o.Self) // otherwise two servers could take turns abstaining, each because the other one votes
	}
	return resigned != s.passesOver(e.o.Self)
}

// expireSuspicion acts on the conditions whose time has come, and clears the timers. It returns their previous values.
func (e *Election) expireSuspicion(now int64) (splitAt, pardonAt int64) {
	s := &e.suspicion
	splitAt, pardonAt = s.splitAt, s.pardonAt
	s.splitAt, s.pardonAt, s.avoidAt = 0, 0, 0
	switch {
	case splitAt != 0 && now >= splitAt && e.splitsVote() && e.up[e.proposal.Leader]:
		s.raise(e.proposal.Leader, suspectScore)
		return 0, 0
	case pardonAt != 0 && now >= pardonAt:
		if withheld := e.withheld(); len(withheld) > 0 {
			delete(s.suspects, withheld[len(withheld)-1])
		}
		return 0, 0
	}
	return splitAt, pardonAt
}

// watchSuspicion starts or continues the timers of a search that has no result yet.
func (e *Election) watchSuspicion(splitAt, pardonAt, now int64) {
	if !e.looking || e.finalizeAt != 0 || e.bootstrap {
		return
	}
	if len(e.withheld()) > 0 {
		e.suspicion.pardonAt = cmp.Or(pardonAt, now+pardonMs)
	}
	if !e.splitsVote() {
		return
	}
	wait := int64(splitVoteMs)
	if !e.supports(e.proposal.Leader) {
		wait *= 2 // the candidate may be healthy, and about to give up a vote of its own
	}
	e.suspicion.splitAt = cmp.Or(splitAt, now+wait)
}

// withheld returns the passed-over candidates that are looking, and so could be elected instead.
func (e *Election) withheld() []messages.ServerID {
	return slices.DeleteFunc(slices.Clone(e.suspicion.passedOver), func(id messages.ServerID) bool {
		n := e.heard[id]
		return id != e.o.Self && (n == nil || n.State != messages.Looking)
	})
}

// splitsVote reports whether a quorum without this server's candidate is looking, and has no better candidate. If they still elect no
// leader, some of them cannot reach the candidate. A voter that elected this server before it changed its vote counts as looking.
func (e *Election) splitsVote() bool {
	candidate := e.proposal.Leader
	return candidate != 0 && candidate != e.o.Self && e.quorum(func(id messages.ServerID) bool {
		n := e.heard[id]
		if id == e.o.Self || id == candidate || n == nil || !e.counts(id, n) {
			return id == e.o.Self
		}
		if n.State != messages.Looking {
			return n.Round == e.round && n.Vote.Leader == e.o.Self
		}
		return n.Vote.Leader != 0 && !e.better(n.Vote, e.proposal)
	})
}

// avoids reports whether this server keeps looking for now, although it could join a leader. Followers that lose a faulty leader at
// different times would otherwise keep rejoining it, and never look at the same time.
func (e *Election) avoids(leader *messages.Notification, now int64) bool {
	s := &e.suspicion
	if s.passesOver(e.o.Self) && leader.Vote.Epoch <= e.own.Epoch {
		return true // this server's newer history would end the term of a leader that is not established
	}
	record := s.suspects[leader.From]
	if !s.passesOver(leader.From) || record.round != leader.Round || now >= record.avoidUntil {
		return false
	}
	s.avoidAt = record.avoidUntil
	return true
}
