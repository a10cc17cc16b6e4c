package zab

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// A server counts votes only by the membership in its data directory, and only a committed reconfiguration or a recovery changes that. The
// server.N lines in its configuration, its list, take effect once every voter that they name runs with them:
//
//   - If none of these voters has a membership, they found an ensemble. The first leader waits for all of them (leader_bootstrap.go). A
//     founder follows only a leader that lists the same voters, and stores the list before it promises the epoch
//     (internal/peer/membership_start.go).
//   - Otherwise the list is a request. Each learner sends its list to the leader, which proposes an ordinary reconfiguration once all
//     listed voters and a quorum of the stored ones are in sync and list the same voters. Until then, new servers follow without a vote.
//
// No edit and no order of restarts can therefore give an ensemble two quorums:
//
//  1. A server is a founder at most once, because it keeps its list from its first promise on. Every voter of a founded ensemble has made
//     that promise, so a list that names one of them founds no other.
//  2. Every later membership is the result of a reconfiguration, which is safe whatever has caused it (leader_members.go).
//  3. Addresses decide no quorum, because the roster identifies the voters by their data directories. A list may thus override them.
//
// The conditions for a request are not needed for safety. The quorum of stored voters makes the request unique, because any two quorums
// share a server, and keeps an old file on a minority from undoing a change. The presence of all listed voters keeps a mistyped list from
// costing fault tolerance.
//
// With reconfigEnabled, commands change the members and a member sends no list, so the two never compete. The exception is a list that
// moves every member, which adds no member and changes no role. It waits for no absent voter, so it is in effect before any command.
//
// A list that names no voter with data founds another ensemble, and so can a majority of the listed voters if the operator sets
// bootstrapExpect to that number or creates the file "initialize".
//
// TestMembershipSequences and TestListRollouts in cluster/sim check the rule.

// memberLists carries out the lists of the leader and its learners.
type memberLists struct {
	leader *Leader
	own    messages.Membership // empty if this server requests nothing

	// moving is true if the lists move all members although commands change them. The first reconfiguration then ends the term, because
	// lists are sent once per term and would undo every later command.
	moving bool

	// restate is true if a member has run release 0.7 in this term, and the membership has not been committed since. Such members obey
	// their own lists, so directories may lack a version, or have different voters under one version.
	restate bool
	dueAt   int64 // when to decide again; 0 if only a change of the learners can change the decision
}

const (
	// listRetryMs is the time after which a request is repeated, because prep may have been busy or a disk full.
	listRetryMs = 1000
	// listAfterChangeMs lets prep apply a committed reconfiguration, before which it rejects the next one.
	listAfterChangeMs = 20
)

// reported records a learner's list, which arrives before its promise.
func (m *memberLists) reported(server messages.ServerID, list *messages.MemberList) {
	if s := m.leader.learners[server]; s != nil {
		s.list, _ = messages.ParseMembership(list.Lines) // an invalid list requests nothing
	}
}

// changed must be called when a reconfiguration has taken effect.
func (m *memberLists) changed() {
	m.restate = false
	m.dueAt = m.leader.ticked + listAfterChangeMs
}

func (m *memberLists) tick(now int64) {
	if m.dueAt != 0 && now >= m.dueAt {
		m.decide()
	}
}

// decide asks prep for the reconfiguration that the lists request, if there is one.
func (m *memberLists) decide() {
	l := m.leader
	if !l.Active() || l.leaving.reason != "" {
		return
	}
	m.dueAt = l.ticked + listRetryMs
	if l.change != nil {
		return
	}
	lists, complete := m.inSync()
	next, agreed := requested(l.members, lists, m.moving)
	earlier := l.features.current.Lack(l.members, messages.FeatureMemberLists)
	m.restate = m.restate || (earlier && len(m.own.Members) > 0)
	switch {
	case agreed && next.Lines() != l.members.Lines():
	case m.restate && !earlier:
		next = l.members
	default:
		if complete {
			m.dueAt = 0
		}
		return
	}
	change := messages.MembershipChange{Members: new(next.Lines()), Expected: int64(l.members.Version)}
	l.send(ToPrep, 0, stage.ChangeMembers{Change: change})
}

// inSync returns the lists of the servers that acknowledge proposals. complete is false if a learner is left out for its full disk.
func (m *memberLists) inSync() (lists map[messages.ServerID]messages.Membership, complete bool) {
	l := m.leader
	lists = map[messages.ServerID]messages.Membership{l.self: m.own}
	complete = true
	for id, s := range l.learners { // iteration order does not matter
		if s.phase == learnerUp && !s.observer && !s.full {
			lists[id] = s.list
		}
		complete = complete && !s.full
	}
	return lists, complete
}

// outsiders returns the lines that learners which are not members list for themselves, unless those have a wildcard.
func (m *memberLists) outsiders() (lines []messages.Member) {
	m.leader.each(func(s *learnerState) {
		_, isMember := m.leader.members.Member(s.id)
		if line, listed := s.list.Member(s.id); listed && !isMember && !slices.ContainsFunc(line.Addresses, messages.MemberAddress.Wildcard) {
			lines = append(lines, line)
		}
	})
	return lines
}

// located returns the membership with the addresses in this server's list.
func (m *memberLists) located() messages.Membership { return m.leader.members.At(m.own) }

// requested returns the membership that the lists of the servers in sync request, and reports whether they agree on one. A move of all
// members needs only a quorum of the stored voters.
func requested(current messages.Membership, lists map[messages.ServerID]messages.Membership, moving bool,
) (next messages.Membership, agreed bool) {
	rule, err := quorum.RuleOf(current)
	if err != nil {
		return next, false
	}
	for _, id := range slices.Sorted(maps.Keys(lists)) {
		list := lists[id]
		agrees := func(other messages.ServerID) bool { return quorum.Same(lists[other], list) }
		differs := func(other messages.ServerID) bool { return !agrees(other) }
		voters := list.Voters()
		if moving {
			voters = slices.DeleteFunc(voters, differs)
		}
		if len(voters) > 0 && !slices.ContainsFunc(voters, differs) && rule.Quorum(agrees) {
			return mergeLists(current, voters, lists), true
		}
	}
	return next, false
}

// mergeLists returns one membership for the lists of voters that may differ in addresses and observers. A member gets its line from the
// other voters, because its own may have a wildcard. A stored line stays while any of them lists it, and an observer is added once all do.
func mergeLists(current messages.Membership, voters []messages.ServerID, lists map[messages.ServerID]messages.Membership,
) messages.Membership {
	lines := map[messages.ServerID][]messages.Member{}
	for _, voter := range voters {
		for _, line := range lists[voter].Members {
			if line.ID != voter || len(voters) == 1 {
				lines[line.ID] = append(lines[line.ID], line)
			}
		}
	}
	next := lists[voters[0]]
	next.Members = nil
	for _, id := range slices.Sorted(maps.Keys(lines)) {
		stored, isMember := current.Member(id)
		switch {
		case slices.ContainsFunc(lines[id], stored.Equal):
			next.Members = append(next.Members, stored)
		case isMember, slices.Contains(voters, id), len(lines[id]) == len(voters):
			next.Members = append(next.Members, lines[id][0])
		}
	}
	return next
}
