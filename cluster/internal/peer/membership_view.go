package peer

import (
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// zab/leader_members.go has the leader's part of a reconfiguration. Each server applies these rules:
//
//   - Elections and discovery need a quorum of both memberships on a server that has the change in its log. A server that does not have the
//     change needs only a quorum of the old members. If the change was committed, that quorum includes a server that knows of it.
//   - Election notifications carry the proposed membership that their sender has acknowledged, because a leader may need the vote of a
//     server that does not know yet that it has become a member. A server that learns of such a membership connects to its members and
//     votes as one of them, but does not require a quorum of them.
//   - The membership is stored in a separate file, although the log contains it. Otherwise a copy of the log and snapshots that is started
//     elsewhere would connect to the ensemble that it was copied from. After a restart, a proposed membership counts only if the log has
//     its transaction, that is, if /zookeeper/config contains its text. No client may write that node, not even the superuser.
//   - A server that is not a member follows without a vote. New members can therefore catch up before they count toward quorums, and all
//     members can be replaced in one step. A removed member keeps serving its clients in the same way, as with ZooKeeper.
//   - The configuration never overrides the stored voters. An edited list is a request (zab/member_list.go).

// MembershipView is one server's knowledge of its ensemble's members: the membership in effect, and a proposed one that may already be in
// effect elsewhere.
type MembershipView struct {
	self      messages.ServerID
	kept      persistence.Memberships
	heard     messages.Membership // a proposed membership that other servers have acknowledged, while this server looks for a leader
	logged    string              // the membership with which this server's history ends
	seeksVote bool                // this server is an observer that is about to become a voter
	moves     moves

	list          messages.Membership // this server's list if it requests anything; see membership_list.go
	listMovesOnly bool                // only the addresses in list count
	movedAway     messages.Membership // a list that moves its members, but omits this server
}

// Current returns the newest membership that is known to be committed.
func (v *MembershipView) Current() messages.Membership { return v.kept.Current }

// Proposed returns a membership that may be committed. Its Version is 0 if there is none.
func (v *MembershipView) Proposed() messages.Membership { return v.kept.Proposed }

// Kept returns what must survive a restart.
func (v *MembershipView) Kept() persistence.Memberships { return v.kept }

// Hear records a proposed membership that another server has acknowledged, and reports whether it is news. It is not if the current
// membership is newer, if this server has acknowledged it too, or if this server has heard of a newer one.
//
// A membership that is in this server's log counts as if this server had acknowledged it. The server has then lost power while it adopted
// a history, and others may have committed the change. Every quorum that elects a leader includes a server that knows of a committed
// change, and that server reports it with its vote.
func (v *MembershipView) Hear(m messages.Membership) (news bool) {
	if m.Version <= v.kept.Current.Version || m.Version == v.kept.Proposed.Version || m.Version <= v.heard.Version {
		return false
	}
	if m.String() == v.logged {
		v.kept.Proposed = m
		return true
	}
	v.heard = m
	return true
}

// LeaderFound forgets a membership that was only heard of, because the leader's knowledge counts. It reports whether there was one.
func (v *MembershipView) LeaderFound() (forgotten bool) {
	forgotten = v.heard.Version != 0
	v.heard = messages.Membership{}
	return forgotten
}

// Heard returns the newest membership that was heard of. Its Version is 0 if there is none.
func (v *MembershipView) Heard() messages.Membership { return v.heard }

// Propose records a membership that is about to be acknowledged.
func (v *MembershipView) Propose(m messages.Membership) { v.kept.Proposed = m }

// Commit records a committed membership, and reports whether it is newer than the current one.
func (v *MembershipView) Commit(m messages.Membership) (news bool) {
	news = m.Version > v.kept.Current.Version
	if news {
		was, wasMember := v.kept.Current.Member(v.self)
		is, _ := m.Member(v.self)
		if wasMember && was.Role == messages.Participant && is.Role == messages.Observer {
			v.seeksVote = false
		}
		v.kept.Former = formerAddresses(v.kept.Former, v.kept.Current, m)
		v.moves.settle(v.self, v.kept.Current, m)
		v.kept.Current = m
		v.settleList()
	}
	if v.kept.Proposed.Version <= v.kept.Current.Version {
		v.kept.Proposed = messages.Membership{}
	}
	if v.heard.Version <= v.kept.Current.Version {
		v.heard = messages.Membership{}
	}
	return news
}

// SeekVote lets this server follow without a vote while it is listed as an observer, until a reconfiguration demotes it deliberately. An
// observer acknowledges nothing, so a change from one voter to two would otherwise have no quorum.
func (v *MembershipView) SeekVote() { v.seeksVote = true }

// Replace makes a membership the current one regardless of its version, because an operator has given up the missing members.
func (v *MembershipView) Replace(m messages.Membership) {
	v.kept = persistence.Memberships{Configured: v.kept.Configured, Current: m}
	v.heard = messages.Membership{}
	v.settleList()
}

// Configured records that the configuration files now list the given membership.
func (v *MembershipView) Configured(m messages.Membership) { v.kept.Configured = m }

// Recovered records the membership with which this server's log ends. It forgets a different proposed membership, and reports whether it
// did. This server has either never acknowledged that proposal, or has truncated it because it was never committed.
func (v *MembershipView) Recovered(members string) (forgotten bool) {
	v.logged = members
	if p := v.kept.Proposed; p.Version == 0 || p.String() == members {
		return false
	}
	v.kept.Proposed = messages.Membership{}
	return true
}

// countHeard makes a membership that was heard of count if the log has received it since, as Hear would have done.
func (v *MembershipView) countHeard() (counts bool) {
	if v.heard.Version == 0 || v.heard.String() != v.logged {
		return false
	}
	v.kept.Proposed, v.heard = v.heard, messages.Membership{}
	return true
}

// Rules returns the quorum rules that count, starting with that of the current membership.
func (v *MembershipView) Rules() ([]quorum.Rule, error) {
	var rules []quorum.Rule
	for _, m := range v.counted() {
		rule, err := quorum.RuleOf(m)
		if err != nil {
			return nil, err
		}
		rules = append(rules, rule)
	}
	return rules, nil
}

func (v *MembershipView) counted() []messages.Membership {
	if v.kept.Proposed.Version == 0 {
		return []messages.Membership{v.kept.Current}
	}
	return []messages.Membership{v.kept.Current, v.kept.Proposed}
}

// Entries returns at most two lines that the known memberships have for a server, starting with the current one.
func (v *MembershipView) Entries(id messages.ServerID) (lines []messages.Member) {
	for _, m := range v.known() {
		if found, ok := m.At(v.list).Member(id); ok {
			lines = append(lines, v.moves.apply(found))
		}
	}
	return lines[:min(len(lines), 2)]
}

// Former returns the other addresses at which a server may be found: the stored ones if this server's list overrides them, because that
// list may be an old one, those of a move without this server, and then the previous ones.
func (v *MembershipView) Former(id messages.ServerID) (all []messages.MemberAddress) {
	if v.moves.exclusive {
		return nil
	}
	stored, _ := v.kept.Current.Member(id)
	if listed, found := v.list.Member(id); found {
		all = slices.DeleteFunc(slices.Clone(stored.Addresses), func(at messages.MemberAddress) bool {
			return slices.Contains(listed.Addresses, at)
		})
	}
	away, _ := v.movedAway.Member(id)
	former, _ := v.kept.Former.Member(id)
	return slices.DeleteFunc(slices.Concat(all, away.Addresses, former.Addresses), messages.MemberAddress.Wildcard)
}

// maxFormerAddresses limits the addresses that are remembered for a server. A server that is moved more often while it is down must be
// configured manually.
const maxFormerAddresses = 8

// formerAddresses adds the addresses that a reconfiguration takes from servers to the former ones. It includes removed servers, because
// they may be members again before they have heard of either change.
func formerAddresses(former, was, is messages.Membership) (now messages.Membership) {
	seen := map[messages.ServerID]bool{}
	for _, m := range slices.Concat(was.Members, former.Members) {
		if seen[m.ID] {
			continue
		}
		seen[m.ID] = true
		before, _ := was.Member(m.ID)
		earlier, _ := former.Member(m.ID)
		after, _ := is.Member(m.ID)
		var addresses []messages.MemberAddress
		for _, at := range slices.Concat(before.Addresses, earlier.Addresses) {
			if !slices.Contains(after.Addresses, at) && !slices.Contains(addresses, at) {
				addresses = append(addresses, at)
			}
		}
		if len(addresses) > 0 {
			now.Members = append(now.Members, messages.Member{ID: m.ID, Addresses: addresses[:min(len(addresses), maxFormerAddresses)]})
		}
	}
	slices.SortFunc(now.Members, func(a, b messages.Member) int { return int(a.ID) - int(b.ID) })
	return now
}

// Others returns the other servers of all known memberships.
func (v *MembershipView) Others() (others []messages.ServerID) {
	for _, m := range v.known() {
		for _, o := range m.Members {
			if o.ID != v.self && !slices.Contains(others, o.ID) {
				others = append(others, o.ID)
			}
		}
	}
	return others
}

// known returns the memberships whose servers this server contacts. A server that is not a member also uses its configuration, because no
// member will contact it if everything else that it knows is outdated.
func (v *MembershipView) known() []messages.Membership {
	all := v.counted()
	if v.heard.Version != 0 {
		all = append(all, v.heard)
	}
	if !v.IsMember() {
		all = append(all, v.kept.Configured)
	}
	return all
}

// IsObserver reports whether this server is an observer. A server that is not a member, or that seeks a vote, is a follower without a
// vote, so that a quorum of new members can be in sync before they are members. A list decides for a server that has no vote.
func (v *MembershipView) IsObserver() bool {
	current, isMember := v.kept.Current.Member(v.self)
	observes := isMember && !v.seeksVote
	if role, requested := v.listedRole(); requested {
		observes = role == messages.Observer
	}
	if !observes || (isMember && current.Role != messages.Observer) {
		return false
	}
	for _, m := range []messages.Membership{v.kept.Proposed, v.heard} {
		if next, ok := m.Member(v.self); ok && next.Role != messages.Observer {
			return false
		}
	}
	return true
}

// IsMember reports whether this server belongs to the current membership.
func (v *MembershipView) IsMember() bool {
	_, ok := v.kept.Current.Member(v.self)
	return ok
}
