package election

import "github.com/troupekeeper/troupe/messages"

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
	return nil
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
