package cluster

import (
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// MembershipView is what one server knows of who belongs to its ensemble: the membership in effect, and one that is proposed and may
// be in effect somewhere by now. It decides; the peer actor keeps it on disk.
type MembershipView struct {
	self   messages.ServerID
	kept   persistence.Memberships
	heard  messages.Membership // proposed members that others have acknowledged, while this server looks for a leader
	logged string              // whom this server's history ends with
	seeks  bool                // this server is an observer that is to have a vote
	moves  moves
}

// NewMembershipView makes the view of a server at its start. configured is what its configuration says, stored what it has last
// kept (found: if it has). What was kept counts as long as the configuration says what it said then: a person who has
// changed that since is obeyed, and edited tells so.
func NewMembershipView(self messages.ServerID, configured messages.Membership, stored persistence.Memberships, found bool,
) (r MembershipView, edited bool) {
	r = MembershipView{self: self, kept: persistence.Memberships{Configured: configured, Current: configured}}
	if !found {
		return r, false
	}
	if !configured.Equal(stored.Configured) && !configured.Equal(stored.Current) {
		return r, true
	}
	r.kept.Current, r.kept.Proposed, r.kept.Former = stored.Current, stored.Proposed, stored.Former
	return r, false
}

// Current is the newest membership that is known to be committed.
func (r *MembershipView) Current() messages.Membership { return r.kept.Current }

// Proposed is a membership that may be committed; Version 0: there is none.
func (r *MembershipView) Proposed() messages.Membership { return r.kept.Proposed }

// Kept is what must survive a restart.
func (r *MembershipView) Kept() persistence.Memberships { return r.kept }

// Hear notes a proposed membership that another server has acknowledged. It is no news if the current one is newer, if this
// server has acknowledged it too, or if it has heard of a newer one. One that this server has in its log counts as if it had
// acknowledged it: it has lost its power while it took over a history, and others may have committed the change. Of any
// quorum that elects a server somebody knows of a change that was committed, and says so with its vote.
func (r *MembershipView) Hear(m messages.Membership) (news bool) {
	if m.Version <= r.kept.Current.Version || m.Version == r.kept.Proposed.Version || m.Version <= r.heard.Version {
		return false
	}
	if m.String() == r.logged {
		r.kept.Proposed = m
		return true
	}
	r.heard = m
	return true
}

// LeaderFound forgets what was only heard, if anything was: there is a leader, and what it says counts.
func (r *MembershipView) LeaderFound() (forgotten bool) {
	forgotten = r.heard.Version != 0
	r.heard = messages.Membership{}
	return forgotten
}

// Heard is the newest membership that was heard of; Version 0: none.
func (r *MembershipView) Heard() messages.Membership { return r.heard }

// Propose notes a membership that is about to be acknowledged.
func (r *MembershipView) Propose(m messages.Membership) { r.kept.Proposed = m }

// Commit notes a membership that is committed. It is no news if it isn't newer than the current one.
func (r *MembershipView) Commit(m messages.Membership) (news bool) {
	if news = m.Version > r.kept.Current.Version; news {
		was, _ := r.kept.Current.Member(r.self)
		is, member := m.Member(r.self)
		r.seeks = r.seeks && !(member && was.ID == r.self && was.Role == messages.Participant && is.Role == messages.Observer)
		r.kept.Former = formerPlaces(r.kept.Former, r.kept.Current, m)
		r.moves.settle(r.self, r.kept.Current, m)
		r.kept.Current = m
	}
	if r.kept.Proposed.Version <= r.kept.Current.Version {
		r.kept.Proposed = messages.Membership{}
	}
	if r.heard.Version <= r.kept.Current.Version {
		r.heard = messages.Membership{}
	}
	return news
}

// CountSince gives the current members a version, unless they have a newer one.
func (r *MembershipView) CountSince(version messages.Zxid) {
	r.kept.Current.Version = max(r.kept.Current.Version, version)
}

// SeekVote lets this server follow without a vote while it is an observer, until a change of members makes it one on purpose. An observer
// acknowledges nothing, and a server that is to get a vote must: else a change from one voter to two would have no quorum.
func (r *MembershipView) SeekVote() { r.seeks = true }

// Replace makes members the current ones whatever was before: an operator has given up those that are missing.
func (r *MembershipView) Replace(m messages.Membership) {
	r.kept = persistence.Memberships{Configured: r.kept.Configured, Current: m}
	r.heard = messages.Membership{}
}

// Configured notes that the configuration says so from now on.
func (r *MembershipView) Configured(m messages.Membership) { r.kept.Configured = m }

// Recovered forgets a proposal that isn't in this server's log, which leaves configPath's data as members: it was never
// acknowledged from here, or was cut off since because it never became history.
func (r *MembershipView) Recovered(members string) (forgotten bool) {
	r.logged = members
	if p := r.kept.Proposed; p.Version == 0 || p.String() == members {
		return false
	}
	r.kept.Proposed = messages.Membership{}
	return true
}

// countHeard makes a membership that was heard of count if the log has received it since, as Hear would have done.
func (r *MembershipView) countHeard() (counts bool) {
	if r.heard.Version == 0 || r.heard.String() != r.logged {
		return false
	}
	r.kept.Proposed, r.heard = r.heard, messages.Membership{}
	return true
}

// Rules are the quorums that count, the current membership's first.
func (r *MembershipView) Rules() ([]quorum.Rule, error) {
	var rules []quorum.Rule
	for _, m := range r.counted() {
		rule, err := quorum.RuleOf(m)
		if err != nil {
			return nil, err
		}
		rules = append(rules, rule)
	}
	return rules, nil
}

func (r *MembershipView) counted() []messages.Membership {
	if r.kept.Proposed.Version == 0 {
		return []messages.Membership{r.kept.Current}
	}
	return []messages.Membership{r.kept.Current, r.kept.Proposed}
}

// Entries are what the memberships say of a server, the current one first: none, one, or two.
func (r *MembershipView) Entries(id messages.ServerID) (lines []messages.Member) {
	for _, m := range r.reach() {
		if found, ok := m.Member(id); ok {
			lines = append(lines, r.moves.apply(found))
		}
	}
	return lines[:min(len(lines), 2)]
}

// Former are places at which a server was before it was moved, the latest first.
func (r *MembershipView) Former(id messages.ServerID) []messages.MemberAddress {
	if r.moves.skipFormer {
		return nil
	}
	m, _ := r.kept.Former.Member(id)
	return m.Addresses
}

// formerMax is how many places of a server are remembered. One that is moved more often while it is away has to be told by hand.
const formerMax = 8

// formerPlaces adds to the former places those that a change takes from servers, also from those that it removes: they may
// be members again before they have heard of either.
func formerPlaces(former, was, is messages.Membership) (now messages.Membership) {
	ids := map[messages.ServerID]bool{}
	for _, m := range slices.Concat(was.Members, former.Members) {
		if ids[m.ID] {
			continue
		}
		ids[m.ID] = true
		before, _ := was.Member(m.ID)
		long, _ := former.Member(m.ID)
		after, _ := is.Member(m.ID)
		var places []messages.MemberAddress
		for _, at := range slices.Concat(before.Addresses, long.Addresses) {
			if !slices.Contains(after.Addresses, at) && !slices.Contains(places, at) {
				places = append(places, at)
			}
		}
		if len(places) > 0 {
			now.Members = append(now.Members, messages.Member{ID: m.ID, Addresses: places[:min(len(places), formerMax)]})
		}
	}
	slices.SortFunc(now.Members, func(a, b messages.Member) int { return int(a.ID) - int(b.ID) })
	return now
}

// Others are the servers of both memberships but this one. A server that isn't a member also looks where its configuration
// sends it: nobody comes to it when all that it knows of the members is outdated.
func (r *MembershipView) Others() (others []messages.ServerID) {
	for _, m := range r.reach() {
		for _, o := range m.Members {
			if o.ID != r.self && !slices.Contains(others, o.ID) {
				others = append(others, o.ID)
			}
		}
	}
	return others
}

func (r *MembershipView) reach() []messages.Membership {
	all := r.counted()
	if r.heard.Version != 0 {
		all = append(all, r.heard)
	}
	if !r.IsMember() {
		all = append(all, r.kept.Configured)
	}
	return all
}

// IsObserver tells whether this server is an observer. One that isn't a member at all, or seeks a vote, is a follower without a vote: so a
// quorum of new members can be up to date before they are members.
func (r *MembershipView) IsObserver() bool {
	current, ok := r.kept.Current.Member(r.self)
	if !ok || current.Role != messages.Observer || r.seeks {
		return false
	}
	for _, m := range []messages.Membership{r.kept.Proposed, r.heard} {
		if next, ok := m.Member(r.self); ok && next.Role != messages.Observer {
			return false
		}
	}
	return true
}

// IsMember tells whether this server is a member of the current membership.
func (r *MembershipView) IsMember() bool {
	_, ok := r.kept.Current.Member(r.self)
	return ok
}
