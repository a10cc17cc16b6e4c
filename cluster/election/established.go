package election

import (
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// This file decides when a looking server joins an existing leader: if a quorum follows that leader, or if it announces itself in the same
// election round as this server (see also conclude). The second case lets servers follow a leader that they can reach even if they cannot
// reach each other. ZooKeeper always requires the quorum.
//
// Scenarios: join, stale, partition.

// This file decides which leader a looking server may join: one that is already leading and has a quorum.

// stance is this server's own part in the decision. A server that is not searching has only a round.
type stance struct {
	round        uint64
	candidate    messages.ServerID // the server that it votes for, or 0
	hasFirstData bool              // see search.hasFirstData
	empty        bool              // it has no history
}

// leaderToJoin returns the notification of a leader that this server may follow, or nil. A server is disputed if two processes claim
// its id. Following a leader is never unsafe, so a disputed server is counted as a follower of any leader, and a disputed leader is
// joined if there is no other leader.
func (c *electorate) leaderToJoin(own stance) *messages.Notification {
	if l := c.establishedLeader(own, c.disputed); l != nil {
		return l
	}
	if len(c.disputed) > 0 {
		undisputed := *c
		undisputed.disputed = nil
		if l := undisputed.establishedLeader(own, nil); l != nil {
			return l
		}
	}
	return c.leaderOfOthers(own)
}

// establishedLeader returns the notification of a server that reports itself as the leader and that a quorum follows, or nil. Reports
// from its followers alone are not enough, because the followers may not have noticed that their leader has stopped. The servers in
// supposed are counted as followers without such a report.
func (c *electorate) establishedLeader(own stance, supposed map[messages.ServerID]bool) *messages.Notification {
	for _, l := range c.notifications() {
		leader := l.From
		if l.State != messages.Leading || l.Vote.Leader != leader || !c.mayLead(leader) || !c.counts(l) || own.mayOutvote(l) {
			continue
		}
		// Followers of one leader may report different rounds and zxids, because they joined at different times.
		followsInEpoch := func(id messages.ServerID) bool {
			if supposed[id] {
				return true
			}
			n := c.heard[id]
			return n != nil && n.State != messages.Looking && c.counts(n) && n.Vote.Leader == leader && n.Vote.Epoch == l.Vote.Epoch
		}
		// If the leader is in the same election round as this server, the votes of servers that are still looking count too, including this
		// server's own vote.
		votesInRound := func(id messages.ServerID) bool {
			if supposed[id] {
				return true
			}
			if id == c.self {
				return own.candidate == leader
			}
			n := c.heard[id]
			return n != nil && n.Round == own.round && c.counts(n) && n.Vote.Leader == leader
		}
		if c.followed(followsInEpoch) || (l.Round == own.round && c.followed(votesInRound)) {
			return l
		}
	}
	return nil
}

// followed reports whether a leader has enough followers for this server to join it: a quorum of the current membership. A proposed
// membership is ignored, because an abandoned reconfiguration must not keep this server from joining, and following is never unsafe.
func (c *electorate) followed(follows func(messages.ServerID) bool) bool {
	return len(c.rules) > 0 && c.rules[0].Quorum(follows)
}

// leaderOfOthers returns the notification of a leader whose configuration lists different members than this server's and that has a
// quorum of those members, or nil. This happens while an operator changes the configured members in a rolling restart. Joining is safe
// because the leader counts acknowledgments by its own membership, and one more learner cannot weaken its quorum. Joining also keeps
// this server, and others with the same configuration, from electing a second leader.
func (c *electorate) leaderOfOthers(own stance) *messages.Notification {
	for _, l := range c.notifications() {
		leader := l.From
		if l.State != messages.Leading || l.Vote.Leader != leader || l.Config != c.version || l.Members == c.text {
			continue
		}
		members, err := messages.ParseMembership(l.Members)
		if err != nil {
			continue // an invalid membership is logged where it would take effect
		}
		rule, err := quorum.RuleOf(members)
		follows := func(id messages.ServerID) bool {
			n := c.heard[id]
			return n != nil && n.State != messages.Looking && n.Vote.Leader == leader && n.Vote.Epoch == l.Vote.Epoch
		}
		if err != nil || !rule.MayLead(leader) || !rule.Quorum(follows) {
			continue
		}
		if c.sameEnsemble(leader, members, follows) || (own.empty && c.inEveryQuorum(leader)) {
			return l
		}
	}
	return nil
}

// inEveryQuorum reports whether this server's voters need another server for any quorum, as when a second member joins the first.
func (c *electorate) inEveryQuorum(server messages.ServerID) bool {
	return len(c.rules) > 0 && !c.rules[0].Quorum(func(id messages.ServerID) bool { return id != server })
}

// sameEnsemble reports whether a leader's membership is another version of this server's own membership. If it is not, the leader
// belongs to a different ensemble or has split off, and its history would replace this server's. There are two cases:
//
//   - This server knows the leader. The leader's membership must include this server, or a majority of the voters that this server
//     knows.
//   - This server does not know the leader. The leader's membership must include a majority of the voters that this server knows, and
//     one of those voters must be following the leader.
func (c *electorate) sameEnsemble(leader messages.ServerID, theirs messages.Membership, follows func(messages.ServerID) bool) bool {
	if len(c.rules) == 0 {
		return false
	}
	shared, followed := 0, false
	known := c.rules[0].Voters()
	for _, id := range known {
		if _, found := theirs.Member(id); found {
			shared++
			followed = followed || (id != c.self && follows(id))
		}
	}
	majority := 2*shared > len(known)
	if c.mayLead(leader) {
		_, self := theirs.Member(c.self)
		return self || majority
	}
	return majority && followed
}

// unlistedLeader returns a leader's server line from its own membership, if this server's membership has no line for it.
func (c *electorate) unlistedLeader(l *messages.Notification) *LeaderPlace {
	if l.Members == c.text || c.mayLead(l.From) {
		return nil
	}
	members, err := messages.ParseMembership(l.Members)
	if err != nil {
		return nil
	}
	line, ok := members.Member(l.From)
	if !ok {
		return nil
	}
	return &LeaderPlace{Line: line}
}
