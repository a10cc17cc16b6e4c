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
// A term is wasted if it stalled or was never established, and an election if the vote stays split for splitVoteMs. A leader that could not
// commit abstains, because its followers may not see the stall. A leader that commits is not replaced because one member cannot reach it:
// no member can tell which end of that link is at fault. The scenarios suspect_* and split_vote* pin these rules.
//
// During a bootstrap or a roll call, one server may have the only copy of the data. A bootstrap therefore suspects only empty candidates,
// and a roll call, which needs every voter, suspects none.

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

// suspicion is the election's knowledge of candidates that cannot lead. It outlives searches and terms.
type suspicion struct {
	suspects   map[messages.ServerID]suspect
	passedOver []messages.ServerID // the highest score first; may include this server
	lastNeeded neededJoin          // forgotten when a role is established
	outlasted  *term               // the first term that has ended during this server's abstention, or nil
}

// PassedOver precedes *messages.Elected if this server leads although it suspects connected candidates. Their histories may be newer,
// and must not end the term. The peer actor keeps the list for that term only.
type PassedOver struct{ IDs []messages.ServerID }

func (s *suspicion) raise(id messages.ServerID, score int) {
	record := s.suspects[id]
	record.score += score
	s.suspects[id] = record
}

// timedOut records a term that has failed slowly. From the leader's second such failure on, this server avoids the term until avoidUntil.
func (s *suspicion) timedOut(t *term, avoidUntil int64) {
	record := s.suspects[t.leader]
	record.score += suspectScore
	record.timeouts++
	record.round = t.round
	if record.timeouts > 1 {
		record.avoidUntil = avoidUntil
	}
	s.suspects[t.leader] = record
}

// reconsiderAbstention is called when a term has ended. An abstention outlasts only one term of another leader. After a second one, the
// other voters may need this server's vote to replace a faulty leader, because they may not reach every voter that it reaches. How the
// terms ended does not matter, because a follower does not see every stall of its leader.
func (s *suspicion) reconsiderAbstention(self messages.ServerID, t *term) {
	switch {
	case t.leader == self || !s.passesOver(self):
		s.outlasted = nil
	case s.outlasted == nil:
		s.outlasted = t
	case s.outlasted.leader != t.leader || s.outlasted.round != t.round:
		s.outlasted = nil
		delete(s.suspects, self)
	}
}

func (s *suspicion) passesOver(id messages.ServerID) bool { return slices.Contains(s.passedOver, id) }

// choose passes over the suspects with the highest scores, as long as a quorum remains.
func (s *suspicion) choose(servers *electorate) {
	s.passedOver = nil
	ids := slices.Sorted(maps.Keys(s.suspects))
	slices.SortStableFunc(ids, func(a, b messages.ServerID) int { return cmp.Compare(s.suspects[b].score, s.suspects[a].score) })
	for _, id := range ids {
		with := append(slices.Clone(s.passedOver), id)
		if s.suspects[id].score >= suspectScore && servers.quorumWithout(with) {
			s.passedOver = with
		}
	}
	if !s.passesOver(servers.self) {
		delete(s.suspects, servers.self) // otherwise two servers could take turns abstaining, each because the other one votes
	}
}

// withheld returns the passed-over candidates that are looking, and so could be elected instead.
func (s *suspicion) withheld(servers *electorate) []messages.ServerID {
	return slices.DeleteFunc(slices.Clone(s.passedOver), func(id messages.ServerID) bool {
		n := servers.heard[id]
		return id != servers.self && (n == nil || n.State != messages.Looking)
	})
}

// quorumWithout reports whether the connected voters that are not listed, and are not known to abstain, are a quorum. Voters that still
// follow a leader count, because they notice its failure a little later.
func (c *electorate) quorumWithout(ids []messages.ServerID) bool {
	return c.quorum(func(id messages.ServerID) bool {
		if slices.Contains(ids, id) {
			return false
		}
		return id == c.self || (c.reachable(id) && !c.abstains(id))
	})
}

// chooseSuspects decides which candidates are passed over. It reports whether this server has started or stopped passing over itself.
func (s *search) chooseSuspects() bool {
	resigned := s.suspicion.passesOver(s.o.Self)
	maps.DeleteFunc(s.suspicion.suspects, func(id messages.ServerID, _ suspect) bool {
		n := s.servers.heard[id]
		return s.settings.bootstrap && (id == s.o.Self || (n != nil && !isEmpty(n.Vote)))
	})
	if s.settings.rollCall || !s.votes() {
		s.suspicion.passedOver = nil
	} else {
		s.suspicion.choose(s.servers)
	}
	return resigned != s.suspicion.passesOver(s.o.Self)
}

// expireSuspicion acts on the conditions whose time has come, and clears the timers. It returns their previous values.
func (s *search) expireSuspicion(now int64) (splitAt, pardonAt int64) {
	splitAt, pardonAt = s.splitAt, s.pardonAt
	s.splitAt, s.pardonAt, s.avoidAt = 0, 0, 0
	switch {
	case splitAt != 0 && now >= splitAt && s.splitsVote() && s.servers.up[s.proposal.Leader]:
		s.suspicion.raise(s.proposal.Leader, suspectScore)
		return 0, 0
	case pardonAt != 0 && now >= pardonAt:
		if withheld := s.suspicion.withheld(s.servers); len(withheld) > 0 {
			delete(s.suspicion.suspects, withheld[len(withheld)-1])
		}
		return 0, 0
	}
	return splitAt, pardonAt
}

// watchSuspicion starts or continues the timers of a search that has no result yet.
func (s *search) watchSuspicion(splitAt, pardonAt, now int64) {
	if s.finalizeAt != 0 || (s.settings.bootstrap && !isEmpty(s.proposal)) {
		return
	}
	if len(s.suspicion.withheld(s.servers)) > 0 {
		s.pardonAt = cmp.Or(pardonAt, now+pardonMs)
	}
	if !s.splitsVote() {
		return
	}
	wait := int64(splitVoteMs)
	if !s.supports(s.proposal.Leader) {
		wait *= 2 // the candidate may be healthy, and about to give up a vote of its own
	}
	s.splitAt = cmp.Or(splitAt, now+wait)
}

// splitsVote reports whether a quorum without this server's candidate is looking, and has no better candidate. If they still elect no
// leader, some of them cannot reach the candidate. A voter that elected this server before it changed its vote counts as looking.
func (s *search) splitsVote() bool {
	candidate := s.proposal.Leader
	if candidate == 0 || candidate == s.o.Self {
		return false
	}
	return s.servers.quorum(func(id messages.ServerID) bool {
		n := s.servers.heard[id]
		switch {
		case id == s.o.Self:
			return true
		case id == candidate || n == nil || !s.servers.counts(n):
			return false
		case n.State != messages.Looking:
			return n.Round == s.outbox.round && n.Vote.Leader == s.o.Self
		}
		return n.Vote.Leader != 0 && !s.servers.better(n.Vote, s.proposal)
	})
}

// avoids reports whether this server keeps looking for now, although it could join a leader. Followers that lose a faulty leader at
// different times would otherwise keep rejoining it, and never look at the same time.
func (s *search) avoids(leader *messages.Notification, now int64) bool {
	if s.suspicion.passesOver(s.o.Self) && leader.Vote.Epoch <= s.settings.own.Epoch {
		return true // this server's newer history would end the term of a leader that is not established
	}
	record := s.suspicion.suspects[leader.From]
	if !s.suspicion.passesOver(leader.From) || record.round != leader.Round || now >= record.avoidUntil {
		return false
	}
	s.avoidAt = record.avoidUntil
	return true
}
