package peer

import (
	"fmt"
	"path"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// This file gives a server its first membership. zab/member_list.go has the rule and the argument.
//
// A directory is bound from its first promise on. Before that, the server goes by its list without a version, adopts the membership of any
// ensemble that it meets, and stores nothing, so that a wrong list can still be corrected.

// load creates the view from the files.
func (ms *membership) load(files Files) {
	config := &ms.m.config
	kept := files.Members
	ms.damage = files.MembersErr
	ms.missing = !files.MembersFound && ms.damage == nil
	ms.bound = !ms.missing || files.Identity.Member
	ms.unsaved = !files.MembersFound || !kept.Configured.Equal(config.Membership)
	ms.unchecked = true
	if !files.MembersFound {
		kept = persistence.Memberships{Current: config.Membership}
		kept.Current.Version = 0
	}
	kept.Configured = config.Membership
	ms.MembershipView = MembershipView{self: config.Self, kept: kept}
	if config.Joined {
		ms.Commit(config.Membership) // a leader has committed the list in the file "joined"
		ms.moves.exclusive = true
	} else {
		ms.request(config.Membership, config.Reconfig)
	}
	if config.SeekVote {
		ms.SeekVote()
	}
	for _, line := range config.Moved {
		ms.moves.enter(line, ms.Current())
	}
}

// bind makes the view durable unless it is, and then calls done. It may wait.
func (ms *membership) bind(done func(error)) {
	ms.bound = ms.bound || !ms.m.following.active()
	if !ms.unsaved {
		done(nil)
		return
	}
	ms.store(done)
}

// forget returns to the list, so that the version of a discarded ensemble does not outrank that of another one. It may wait.
func (ms *membership) forget(done func(error)) {
	list := ms.Kept().Configured
	list.Version = 0
	ms.Replace(list)
	ms.unannounced = true
	ms.store(done)
}

// checkFounder returns an error if a promise to a leader could found an ensemble with other voters than this server would store.
func (ms *membership) checkFounder(leader messages.ServerID) error {
	own := ms.Current()
	theirs, err := messages.ParseMembership(ms.m.attendance.members[leader])
	differs := err == nil && len(theirs.Members) > 0 && !quorum.Same(own, theirs)
	if differs && own.Version == 0 && !ms.m.identity.Member {
		return fmt.Errorf("server %d lists the voters %s, but this server lists %s: give all servers of a new ensemble the same server.N lines",
			leader, quorum.Describe(theirs), quorum.Describe(own))
	}
	return nil
}

// adoptUnversioned gives an unbound server the membership of an ensemble that has no version yet, and that an election would therefore not
// report. text is the membership of another server. It may wait.
func (ms *membership) adoptUnversioned(server messages.ServerID, text string) {
	other := ms.m.attendance.credentials[server]
	if ms.bound || ms.Current().Version != 0 || other == nil || !other.Member || ms.m.following.active() {
		return
	}
	theirs, err := parseMembers(text)
	if err == nil && len(theirs.Members) > 0 && theirs.Version == 0 && !quorum.Same(theirs, ms.Current()) {
		ms.Replace(theirs)
		ms.compareList()
		ms.announce()
		ms.m.status.show()
	}
}

// forLeader returns the membership with which this server starts a term. A first leader gives it the version of a dynamic file, or one
// above the takeover from ZooKeeper, so that clients that watch /zookeeper/config never see the version decrease.
func (ms *membership) forLeader() messages.Membership {
	m := ms.m
	current := ms.Current()
	if current.Version != 0 || ms.Proposed().Version != 0 {
		return current
	}
	current.Version = m.config.Membership.Version
	if m.following.mark.State == persistence.FollowingOver {
		current.Version = max(current.Version, m.following.mark.Zxid+1)
	}
	return current
}

// mayHaveHadPeers reports whether the directory has been a member's, unless its roster shows that it was the only one.
func (id *identity) mayHaveHadPeers() bool { return id.Member && len(id.Roster.Entries) != 1 }

// checkHistory compares the file with the history when that is first loaded. It returns an error if a member has lost the only record of
// its membership. A membership is stored before its transaction is logged, so a reconfiguration in the history proves that.
func (ms *membership) checkHistory() error {
	m := ms.m
	missing := ms.missing
	unchecked := ms.unchecked
	ms.missing = false
	ms.unchecked = false
	node, found := m.data.Tree.LookupString(messages.ConfigPath)
	if !unchecked || !found || ms.damage != nil || !m.identity.Member || m.following.active() || m.config.Alone {
		return ms.damage
	}
	logged, err := parseMembers(string(node.Data()))
	if err != nil || len(logged.Members) == 0 || logged.Equal(ms.Proposed()) {
		return nil //nolint:nilerr // up to release 0.7, a superuser could write any text
	}
	current := ms.Current()
	own := node.Mzxid().Epoch() >= m.identity.Roster.Epoch // imported data has ZooKeeper's members until the first leader replaces them
	reconfigured := node.Version() == messages.ReconfigVersion
	switch {
	case !reconfigured:
		// Up to release 0.7, a leader without reconfigEnabled wrote its list to the node, and the file could be missing or outdated.
		if own && node.Mzxid() > current.Version {
			ms.takeFromHistory(logged)
		}
	case logged.Version <= current.Version:
	case missing && logged.Version > quorum.FirstVersion && m.identity.mayHaveHadPeers():
		if !quorum.Same(logged, current) {
			ms.damage = fmt.Errorf("%s is missing: %w", path.Join(m.config.DataDir, persistence.MembershipFile), persistence.ErrRepairable)
		} else if m.config.Joined { // a leader would otherwise commit the addresses and observers of its first day again
			ms.takeFromHistory(logged)
		}
	case own && (missing || current.Version == 0):
		ms.takeFromHistory(logged)
	}
	return ms.damage
}

func (ms *membership) takeFromHistory(logged messages.Membership) {
	if logged.Equal(ms.Current()) {
		return
	}
	ms.Replace(logged)
	if config := &ms.m.config; !config.Joined {
		ms.request(config.Membership, config.Reconfig)
	}
	ms.unsaved = true
	ms.unannounced = true
}
