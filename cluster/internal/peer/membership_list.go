package peer

import (
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// This file applies a server's own list to its view. The list gives addresses and the wish to vote, but never changes a quorum.

// request records what this server's list requests. With reconfigEnabled, that is at most new addresses for all members, because a
// reconfiguration would need a quorum at the old ones.
func (v *MembershipView) request(list messages.Membership, reconfigEnabled bool) {
	v.list = messages.Membership{}
	v.listMovesOnly = reconfigEnabled
	v.movedAway = messages.Membership{}
	moved := movesAll(list, v.kept.Current, v.kept.Former)
	_, listed := list.Member(v.self)
	v.moves.exclusive = moved && listed
	switch {
	case v.moves.exclusive, !reconfigEnabled:
		v.list = list
	case moved: // this server stays at its stored address, where the other omitted members expect it
		v.movedAway = list
	}
}

// compareList repeats request for an empty server that has adopted a membership. It may belong to a copy just like the other servers.
func (ms *membership) compareList() {
	config := &ms.m.config
	if ms.bound || config.Joined {
		return
	}
	former := ms.kept.Former
	ms.kept.Former = messages.Membership{} // it has the addresses in the list, which is not an old one
	ms.request(config.Membership, config.Reconfig)
	if !ms.moves.exclusive {
		ms.kept.Former = former
	}
}

// movesAll reports whether a list gives the members none of their addresses, as after a move or in a copy of the ensemble. A wildcard shows
// no address, and a list with former addresses is an old one.
func movesAll(list, current, former messages.Membership) bool {
	for _, known := range slices.Concat(current.Members, former.Members) {
		listed, _ := list.Member(known.ID)
		stays := func(at messages.MemberAddress) bool { return !at.Wildcard() && slices.Contains(known.Addresses, at) }
		if slices.ContainsFunc(listed.Addresses, stays) {
			return false
		}
	}
	return !slices.EqualFunc(list.Members, current.Members, messages.Member.Equal)
}

// requested returns the list that this server sends to the leader. It has no members if there is none. A server that is not a member sends
// its list even with reconfigEnabled, so that the leader can add it back at its present address after a recovery. A move of all members
// removes those that it leaves behind, because they may belong to the original of a copy.
func (ms *membership) requested() messages.Membership {
	switch {
	case !ms.listMovesOnly:
		return ms.list
	case len(ms.list.Members) > 0:
		moved := ms.Located()
		moved.Members = slices.DeleteFunc(slices.Clone(moved.Members), func(m messages.Member) bool { return !ms.mayDial(m.ID) })
		return moved
	case !ms.IsMember():
		return ms.m.config.Membership
	}
	return messages.Membership{}
}

// Located returns the current membership with the addresses in this server's list.
func (v *MembershipView) Located() messages.Membership { return v.kept.Current.At(v.list) }

// settleList ends a move of all members once the current membership has its addresses. The former addresses are forgotten, because the
// original of a copy may still run there.
func (v *MembershipView) settleList() {
	if !v.moves.exclusive || len(v.list.Members) == 0 || movesAll(v.list, v.kept.Current, messages.Membership{}) {
		return
	}
	v.kept.Former = messages.Membership{}
	v.moves.exclusive = false
	if v.listMovesOnly {
		v.list = messages.Membership{}
	}
}

// mayDial reports whether this server may connect to a member. If its list moves all members, it dials only the listed ones.
func (v *MembershipView) mayDial(id messages.ServerID) bool {
	_, listed := v.list.Member(id)
	return listed || len(v.list.Members) == 0 || !v.moves.exclusive
}

// listedRole returns the role that this server's list requests for it, if it requests one.
func (v *MembershipView) listedRole() (role messages.MemberRole, requested bool) {
	line, listed := v.list.Member(v.self)
	return line.Role, listed && !v.listMovesOnly
}

// logOtherVoters explains why a server that starts does not use the voters in its list.
func (ms *membership) logOtherVoters() {
	config := &ms.m.config
	if config.Joined || quorum.Same(config.Membership, ms.Current()) {
		return
	}
	ms.m.log(Warn, "the server.N lines name other voters than the data directory, whose voters count; troupe status shows how to change "+
		"them, and troupe recover continues without a majority that is permanently lost",
		"listed", quorum.Describe(config.Membership), "stored", quorum.Describe(ms.Current()))
}
