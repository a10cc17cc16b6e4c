package election

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Before an ensemble's first term, one server may have data that no other server has. These rules let that server win the election if it
// is running. They apply only to a search with Start.Bootstrap.
//
// Servers that have never been members elect an empty leader only after waiting firstContactMs for unconnected voters, and dataWaitMs for
// connected ones that are still loading. A server whose disk is stalled abstains, so only the first leader waits for it.

// dataWaitMs is how long after the last change of its links a server delays the election of an empty first leader for a connected voter.
const dataWaitMs = 30_000

// awaitsData reports whether the proposal is an empty server, and a voter that is connected or still connecting may cast a better vote.
// A server needs time to load its data, so the voter that is silent is the one most likely to have some.
func (s *search) awaitsData(now int64) bool {
	servers := s.servers
	if !s.settings.bootstrap || !isEmpty(s.proposal) || servers.leads(s.proposal.Leader) {
		return false
	}
	waited := now - max(servers.since, servers.linkChangedAt)
	return slices.ContainsFunc(servers.rules[0].Voters(), func(id messages.ServerID) bool {
		// A server that is still loading its data names no candidate either, but it knows no members yet.
		abstains := servers.abstains(id) && servers.heard[id].Members != ""
		if s.supports(id) || servers.disputed[id] || abstains || s.suspicion.passesOver(id) {
			return false
		}
		return waited < firstContactMs || (servers.up[id] && waited < dataWaitMs && !s.votesForEmpty(id))
	})
}

// votesForEmpty reports whether a voter prefers an empty candidate in this round, as it may if it suspects ours. It then has no data.
func (s *search) votesForEmpty(id messages.ServerID) bool {
	n := s.servers.heard[id]
	return n != nil && n.State == messages.Looking && n.Round == s.outbox.round && n.Vote.Leader != 0 && isEmpty(n.Vote)
}

// isEmpty reports whether the candidate of a vote has no data.
func isEmpty(vote messages.Vote) bool { return vote.Epoch == 0 && vote.Zxid == 0 }

// hasFirstData reports whether this server is a voter that brings data into a new ensemble.
func (s *search) hasFirstData() bool {
	return s.settings.bootstrap && s.votes() && s.settings.own.Zxid != 0
}

// mayOutvote reports whether this server has data and has not voted for a leader that has never been established. That leader may be
// empty, and wait for this server. If this server keeps looking, it takes part in the next election.
func (own stance) mayOutvote(leader *messages.Notification) bool {
	return own.hasFirstData && leader.Vote.Epoch == 0 && own.candidate != leader.From
}
