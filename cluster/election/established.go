package election

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// This file decides which leader a looking server may join: one that is already leading and has a quorum.

// leaderToJoin returns the notification of a leader that this server may follow, or nil. A server is disputed if two processes claim
// its id. Following a leader is never unsafe, so a disputed server is counted as a follower of any leader, and a disputed leader is
// joined if there is no other leader.
func (e *Election) leaderToJoin() *messages.Notification {
	if l := e.establishedLeader(func(id messages.ServerID) bool { return e.disputed[id] }); l != nil {
		return l
	}
	if len(e.disputed) > 0 {
		disputed := e.disputed
		e.disputed = nil
		defer func() { e.disputed = disputed }()
		if l := e.establishedLeader(func(messages.ServerID) bool { return false }); l != nil {
			return l
		}
	}
	return e.leaderOfOthers()
}

// establishedLeader returns the notification of a server that reports itself as the leader and that a quorum follows, or nil. Reports
// from its followers alone are not enough, because the followers may not have noticed that their leader has stopped. The supposed
// function selects the servers that are counted as followers without such a report.
func (e *Election) establishedLeader(supposed func(messages.ServerID) bool) *messages.Notification {
	for _, leader := range slices.Sorted(maps.Keys(e.heard)) {
		l := e.heard[leader]
		if l.State != messages.Leading || l.Vote.Leader != leader || !e.mayLead(leader) || !e.counts(leader, l) || e.mayOutvote(l) {
			continue
		}
		// Followers of one leader may report different rounds and zxids, because they joined at different times.
		epoch := func(id messages.ServerID) bool {
			n := e.heard[id]
			return n != nil && n.State != messages.Looking && e.counts(id, n) &&
				n.Vote.Leader == leader && n.Vote.Epoch == l.Vote.Epoch
		}
		// If the leader is in the same election round as this server, the votes of servers that are still looking count too, including this
		// server's own vote.
		round := func(id messages.ServerID) bool {
			if id == e.o.Self {
				return e.looking && e.proposal.Leader == leader
			}
			n := e.heard[id]
			return n != nil && n.Round == e.round && e.counts(id, n) && n.Vote.Leader == leader
		}
		or := func(follows func(messages.ServerID) bool) func(messages.ServerID) bool {
			return func(id messages.ServerID) bool { return supposed(id) || follows(id) }
		}
		if e.followed(or(epoch)) || (l.Round == e.round && e.followed(or(round))) {
			return l
		}
	}
	return nil
}

// followed reports whether a leader has enough followers for this server to join it: a quorum of the current membership. A proposed
// membership is ignored, because an abandoned reconfiguration must not keep this server from joining, and following is never unsafe.
func (e *Election) followed(follows func(messages.ServerID) bool) bool {
	return len(e.rules) > 0 && e.rules[0].Quorum(follows)
}

// leaderOfOthers returns the notification of a leader whose configuration lists different members than this server's and that has a
// quorum of those members, or nil. This happens while an operator changes the configured members in a rolling restart. Joining is safe
// because the leader counts acknowledgments by its own membership, and one more learner cannot weaken its quorum. Joining also keeps
// this server, and others with the same configuration, from electing a second leader.
func (e *Election) leaderOfOthers() *messages.Notification {
	for _, leader := range slices.Sorted(maps.Keys(e.heard)) {
		l := e.heard[leader]
		if l.State != messages.Leading || l.Vote.Leader != leader || l.Config != e.config || l.Members == e.members {
			continue
		}
		members, err := messages.ParseMembership(l.Members)
		if err != nil {
			continue // an invalid membership is logged where it would take effect
		}
		rule, err := quorum.RuleOf(members)
		follows := func(id messages.ServerID) bool {
			n := e.heard[id]
			return n != nil && n.State != messages.Looking && n.Vote.Leader == leader && n.Vote.Epoch == l.Vote.Epoch
		}
		if err == nil && rule.MayLead(leader) && rule.Quorum(follows) && e.sameEnsemble(leader, members, follows) {
			return l
		}
	}
	return nil
}

// sameEnsemble reports whether a leader's membership is another version of this server's own membership. If it is not, the leader
// belongs to a different ensemble or has split off, and its history would replace this server's. There are two cases:
//
//   - This server knows the leader. The leader's membership must include this server, or a majority of the voters that this server
//     knows.
//   - This server does not know the leader. The leader's membership must include a majority of the voters that this server knows, and
//     one of those voters must be following the leader.
func (e *Election) sameEnsemble(leader messages.ServerID, theirs messages.Membership, follows func(messages.ServerID) bool) bool {
	if len(e.rules) == 0 {
		return false
	}
	shared, followed := 0, false
	known := e.rules[0].Voters()
	for _, id := range known {
		if _, found := theirs.Member(id); found {
			shared++
			followed = followed || id != e.o.Self && follows(id)
		}
	}
	majority := 2*shared > len(known)
	if e.mayLead(leader) {
		_, self := theirs.Member(e.o.Self)
		return self || majority
	}
	return majority && followed
}

// unlistedLeader returns a leader's server line from its own membership, if this server's membership has no line for it.
func (e *Election) unlistedLeader(l *messages.Notification) *LeaderPlace {
	if l.Members == e.members || e.mayLead(l.From) {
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
