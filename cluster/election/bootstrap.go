package election

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Before an ensemble's first term, one server may have data that no other server has. These rules let that server win the election if it
// is running. They apply only to a search with Start.Bootstrap.

// dataWaitMs is how long after the last change of its links a server delays the election of an empty first leader for a connected voter.
const dataWaitMs = 30_000

// awaitsData reports whether the proposal is an empty server, and a voter that is connected or still connecting may cast a better vote.
// A server needs time to load its data, so the voter that is silent is the one most likely to have some.
func (e *Election) awaitsData(now int64) bool {
	if !e.bootstrap || e.proposal.Epoch != 0 || e.proposal.Zxid != 0 || e.leads(e.proposal.Leader) {
		return false
	}
	return slices.ContainsFunc(e.rules[0].Voters(), func(id messages.ServerID) bool {
		n := e.heard[id] // a server that is still loading its data names no candidate either, but it knows no members yet
		abstains := n != nil && n.State == messages.Looking && n.Vote.Leader == 0 && n.Members != ""
		if e.supports(id) || e.disputed[id] || abstains {
			return false
		}
		waited := now - max(e.since, e.linkChangedAt)
		return waited < firstContactMs || e.up[id] && waited < dataWaitMs
	})
}

// mayOutvote reports whether this server has data and has not voted for a leader that has never been established. That leader may be
// empty, and wait for this server. If this server keeps looking, it takes part in the next election.
func (e *Election) mayOutvote(leader *messages.Notification) bool {
	return e.bootstrap && e.looking && e.votes() && e.own.Zxid != 0 && leader.Vote.Epoch == 0 && e.proposal.Leader != leader.From
}
