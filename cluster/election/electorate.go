package election

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// membership is the set of servers that may vote and lead, as far as this server knows.
type membership struct {
	rules    []quorum.Rule // of the current membership, and then of a proposed one; empty until the first SetRules
	version  messages.Zxid // of the current membership
	text     string        // of the current membership
	proposed KnownProposal
}

// isVoter reports whether a server votes by any of the rules.
func (m *membership) isVoter(id messages.ServerID) bool {
	if m.proposed.Rule != nil && m.proposed.Rule.Votes(id) {
		return true
	}
	return slices.ContainsFunc(m.rules, func(rule quorum.Rule) bool { return rule.Votes(id) })
}

// mayLead reports whether a server may lead by any of the rules, because a server whose vote counts may also be a candidate.
func (m *membership) mayLead(id messages.ServerID) bool {
	if m.proposed.Rule != nil && m.proposed.Rule.MayLead(id) {
		return true
	}
	return slices.ContainsFunc(m.rules, func(rule quorum.Rule) bool { return rule.MayLead(id) })
}

// mayLeadNow reports whether a server may lead by the current membership.
func (m *membership) mayLeadNow(id messages.ServerID) bool {
	return len(m.rules) > 0 && m.rules[0].MayLead(id)
}

// quorum reports whether the selected servers are a quorum by every rule.
func (m *membership) quorum(selected func(messages.ServerID) bool) bool {
	for _, rule := range m.rules {
		if !rule.Quorum(selected) {
			return false
		}
	}
	return len(m.rules) > 0
}

// better reports whether v is a better vote than w. Of two candidates with the same history, one that may lead by the current membership
// comes first. All servers whose votes are counted together know that membership. Some may not know the proposed one, so they would never
// agree on the best candidate if it decided the order.
func (m *membership) better(v, w messages.Vote) bool {
	if sameHistory(v, w) && m.mayLeadNow(v.Leader) != m.mayLeadNow(w.Leader) {
		return m.mayLeadNow(v.Leader)
	}
	return v.Beats(w)
}

func sameHistory(v, w messages.Vote) bool { return v.Epoch == w.Epoch && v.Zxid == w.Zxid }

// electorate is this server's knowledge of the other servers: the membership, the links and the notifications. It outlives searches and
// terms.
type electorate struct {
	membership
	self          messages.ServerID
	since         int64                      // when the first membership arrived; -1 until then
	met           map[messages.ServerID]bool // the servers whose link has been up at least once
	up            map[messages.ServerID]bool
	linkChangedAt int64 // when a link last came up or went down
	// disputed holds the ids that two processes claim. Each process may send different votes to different members, so two candidates could
	// both have a quorum if such a server were counted.
	disputed map[messages.ServerID]bool
	heard    map[messages.ServerID]*messages.Notification // the newest notification of each server whose link is up
}

func newElectorate(self messages.ServerID) electorate {
	return electorate{
		self:     self,
		since:    -1,
		met:      map[messages.ServerID]bool{},
		up:       map[messages.ServerID]bool{},
		disputed: map[messages.ServerID]bool{},
		heard:    map[messages.ServerID]*messages.Notification{},
	}
}

func (c *electorate) setRules(rules []quorum.Rule, version messages.Zxid, text string, now int64) {
	c.rules, c.version, c.text = slices.Clone(rules), version, text
	if c.since < 0 {
		c.since = now
	}
}

func (c *electorate) linkUp(id messages.ServerID, now int64) {
	c.up[id], c.met[id] = true, true
	c.linkChangedAt = now
	delete(c.heard, id)
}

func (c *electorate) linkDown(id messages.ServerID, now int64) {
	c.linkChangedAt = now
	delete(c.up, id)
	delete(c.heard, id)
	delete(c.disputed, id)
}

// note records a notification, which also proves that the link to its sender is up.
func (c *electorate) note(n *messages.Notification) {
	c.up[n.From], c.met[n.From] = true, true
	c.heard[n.From] = n
}

// forgetSettled discards the notifications of the servers that have a leader, because that leader may have failed since. These servers
// reply to this server's next vote.
func (c *electorate) forgetSettled() {
	maps.DeleteFunc(c.heard, func(_ messages.ServerID, n *messages.Notification) bool { return n.State != messages.Looking })
}

// notifications returns the newest notification of each server, in the order of the ids, so that decisions are deterministic.
func (c *electorate) notifications() []*messages.Notification {
	list := make([]*messages.Notification, 0, len(c.heard))
	for _, id := range slices.Sorted(maps.Keys(c.heard)) {
		list = append(list, c.heard[id])
	}
	return list
}

// counts reports whether a notification counts: its sender is an undisputed voter and knows no newer membership. A vote counts only between
// servers with the same membership; the server with the older one adopts the newer one and votes again.
func (c *electorate) counts(n *messages.Notification) bool {
	if n.Config > c.version || (n.Config < c.version && n.State == messages.Looking) {
		return false
	}
	return c.isVoter(n.From) && !c.disputed[n.From]
}

// reachable reports whether the link to a server is up and only one process claims its id.
func (c *electorate) reachable(id messages.ServerID) bool { return c.up[id] && !c.disputed[id] }

// leads reports whether a server announces that it leads, in any round.
func (c *electorate) leads(id messages.ServerID) bool {
	n := c.heard[id]
	return n != nil && n.State == messages.Leading
}

// abstains reports whether a server announces that it is looking and has no candidate.
func (c *electorate) abstains(id messages.ServerID) bool {
	n := c.heard[id]
	return n != nil && n.State == messages.Looking && n.Vote.Leader == 0
}
