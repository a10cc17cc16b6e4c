package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// pendingList is a member list that is not in effect.
type pendingList struct {
	messages.Membership
	servers []messages.ServerID // that run with it
	ignored bool                // they have reconfigEnabled
}

// differingList returns the lines of a list, or "" if it is empty or agrees with a membership.
func differingList(list, members messages.Membership) string {
	if quorum.Same(list, members) && !slices.ContainsFunc(list.Members, movedIn(members)) {
		return ""
	}
	return list.Lines()
}

// movedIn returns a function that reports whether a line gives a member other addresses.
func movedIn(members messages.Membership) func(messages.Member) bool {
	return func(line messages.Member) bool {
		stored, isMember := members.Member(line.ID)
		wildcard := slices.ContainsFunc(slices.Concat(line.Addresses, stored.Addresses), messages.MemberAddress.Wildcard)
		return isMember && !wildcard && !slices.Equal(line.Addresses, stored.Addresses)
	}
}

// pendingLists groups the servers by their lists.
func (a *assessment) pendingLists() (all []*pendingList) {
	lines := map[messages.ServerID]string{}
	if a.leader != nil {
		for _, l := range a.leader.Learners {
			lines[l.ID] = l.MemberList
		}
	}
	for id, answer := range a.answers {
		if f := answer.Facts; f != nil && !a.foreign(f) {
			lines[id] = f.MemberList
		}
	}
	for _, id := range slices.Sorted(maps.Keys(lines)) {
		list, err := messages.ParseMembership(lines[id])
		if err != nil || differingList(list, a.members) == "" {
			continue
		}
		f := cmp.Or(a.answers[id].Facts, a.leader)
		ignored := f != nil && !f.ReconfigDisabled
		if !ignored && quorum.Same(list, a.members) {
			continue // its addresses are in effect on that server
		}
		i := slices.IndexFunc(all, func(p *pendingList) bool { return p.ignored == ignored && quorum.Same(p.Membership, list) })
		if i < 0 {
			i = len(all)
			all = append(all, &pendingList{Membership: list, ignored: ignored})
		}
		all[i].servers = append(all[i].servers, id)
	}
	return all
}

// memberLists adds a note for each list that is not in effect, with the step that would make it so.
func (a *assessment) memberLists() {
	for _, list := range a.pendingLists() {
		step := a.awaitedBy(list)
		if list.ignored && a.Leader != 0 {
			step = "with reconfigEnabled, only commands change the members. If the list is intended, " + a.commandAdvice(list.Membership)
		}
		difference := fmt.Sprintf("names the voters %s, but the ensemble has %s", quorum.Describe(list.Membership), quorum.Describe(a.members))
		if quorum.Same(list.Membership, a.members) {
			difference = "has other addresses than the ensemble"
		}
		a.find(memberList, Note, 0, "the member list of %s %s; %s", text.Servers(list.servers), difference, step)
	}
}

// awaitedBy describes what a request lacks.
func (a *assessment) awaitedBy(list *pendingList) string {
	if a.Leader == 0 {
		return "only a leader can change that, so start a majority of the present voters, or run troupe recover if it is permanently lost"
	}
	if !slices.ContainsFunc(list.Voters(), func(id messages.ServerID) bool { _, isMember := a.members.Member(id); return isMember }) {
		return "none of the listed voters is a member, so they could found a second ensemble: before you start them, add them with a list " +
			"that keeps the present voters"
	}
	ready := func(id messages.ServerID) bool {
		l, _ := a.learner(id)
		return slices.Contains(list.servers, id) && (id == a.Leader || l.Synced)
	}
	if lacking := slices.DeleteFunc(list.Voters(), ready); len(lacking) > 0 {
		return fmt.Sprintf("it waits for %s to run with the same list", text.Servers(lacking))
	}
	if !a.rule.Quorum(ready) {
		return "it waits for a majority of the present voters, so write it on " +
			text.Servers(slices.DeleteFunc(a.members.Voters(), ready)) + " too, and restart there"
	}
	return "the leader is changing the members"
}

// awaitedByList reports whether a request that is not in effect would make a server a member.
func (a *assessment) awaitedByList(id messages.ServerID) bool {
	return slices.ContainsFunc(a.pendingLists(), func(list *pendingList) bool {
		_, listed := list.Member(id)
		return listed && !list.ignored
	})
}

// commandAdvice names the commands for a list. They are sent to the server that was asked, which must therefore be a member that serves.
func (a *assessment) commandAdvice(list messages.Membership) string {
	_, isMember := a.members.Member(a.Asked)
	if l, _ := a.learner(a.Asked); a.Asked != a.Leader && (!isMember || !l.Synced) {
		return fmt.Sprintf("request the status from server %d, which prints the commands", a.Leader)
	}
	return "run as a superuser: " + a.commandsFor(list)
}

// commandsFor returns the commands that lead from the current voters to the listed ones. They remove stopped voters first, because each
// change needs a quorum of the new voters, and the server that receives them last.
func (a *assessment) commandsFor(list messages.Membership) string {
	var stopped, added, running, own []string
	for _, m := range list.Members {
		if slices.Contains(list.Voters(), m.ID) != a.rule.Votes(m.ID) || movedIn(a.members)(m) {
			added = append(added, fmt.Sprintf("troupe cli reconfig -add '%d=%s'", m.ID, m))
		}
	}
	for _, id := range a.rule.Voters() {
		switch _, listed := list.Member(id); {
		case listed:
		case id == a.Asked:
			own = append(own, fmt.Sprintf("troupe leave %d", id))
		case a.responds(id):
			running = append(running, fmt.Sprintf("troupe leave %d", id))
		default:
			stopped = append(stopped, fmt.Sprintf("troupe leave %d", id))
		}
	}
	commands := slices.Concat(stopped, added, running, own)
	if len(commands) == 0 {
		return "troupe cli reconfig -file with the new groups and weights"
	}
	return strings.Join(commands, " && ")
}
