package peer

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// load creates the view from the files. It uses the configured membership if the stored one is damaged.
func (ms *membership) load(files Files) {
	m, config, stored := ms.m, &ms.m.config, files.Members
	ms.choice, ms.MembershipView = choose(config, stored, files.MembersFound)
	ms.missing, ms.damage = ms.choice == nothingStored && files.MembersErr == nil, files.MembersErr
	ms.recorded = len(stored.Listed) > 0 || errors.Is(files.MembersErr, persistence.ErrRepairable)
	if !ms.recorded && !ms.isDynamic(stored.Current) {
		ms.missing, ms.damage = true, nil
	}
	// A file of release 0.4 needs the record, or the outdated list would count as soon as reconfiguration is disabled.
	ms.unsaved = ms.choice == staticList || (ms.choice == outdatedList && !ms.recorded)
	ms.storedVersion = stored.Current.Version
	ms.storedListed = stored.Listed
	if config.SeekVote && ms.isDynamic(stored.Current) {
		ms.SeekVote()
	}
	switch current := ms.Current(); {
	case ms.choice == editedList:
		m.log(Warn, "the membership in the configuration file was edited manually; using it instead of the stored membership",
			"configured", config.Membership.String(), "kept", stored.Current.String())
	case ms.choice == outdatedList:
		ms.ignored = listIsOutdated
		m.log(Warn, "ignoring the outdated member list in the configuration; to force it after the permanent loss of all other members, "+
			"move it to a dynamicConfigFile with this name", "name", fmt.Sprintf("zoo.cfg.dynamic.%x", uint64(current.Version)))
	case !current.Equal(config.Membership):
		m.log(Info, "the membership has changed since this server was configured", "members", current.String())
	}
	ms.moves.skipFormer = config.Joined
	for _, line := range config.Moved {
		ms.moves.enter(line, ms.Current())
	}
}

// learn is Commit for a membership that comes from another server or from the history. Without reconfiguration, a list that has merely
// been given a version does not replace this server's own, which takes only the version. A live commit does, because it may be a real move.
func (ms *membership) learn(members messages.Membership, live bool) (news bool) {
	config, current, unchanged := &ms.m.config, ms.Current(), ms.kept.Unchanged
	if members.Version <= current.Version {
		return ms.Commit(members)
	}
	theirs := quorum.Describe(members)
	// A real reconfiguration can be a term's first transaction too. It has changed the voters if another quorum already had a version.
	wasListed := theirs == ms.displaced || slices.Contains(ms.kept.Listed, theirs)
	known := theirs == quorum.Describe(current) || (current.Version == 0 && wasListed)
	switch {
	case unchanged == 0:
	case members.Version <= unchanged, isRestated(members) && known:
		ms.kept.Unchanged = max(unchanged, members.Version)
		if !config.Reconfig && !live {
			current.Version = members.Version
			return ms.Commit(current)
		}
	case theirs == quorum.Describe(current) && current.Version != 0: // this reconfiguration changes only addresses or observers
		ms.kept.Unchanged = members.Version
	default:
		ms.kept.Unchanged = 0
	}
	edited := !config.Joined && (ms.choice == editedList || ms.choice == staticList)
	if edited && members.Version <= ms.storedVersion && theirs != quorum.Describe(config.Membership) {
		ms.ignored = listIsOverruled
		ms.m.log(Warn, listAdvice(ms.ignored, config.Membership, members))
		for _, old := range ms.storedListed { // a static list has emptied the record, but has not taken effect
			ms.recordListed(old)
		}
	}
	return ms.Commit(members)
}

// storeServedList stores the list with which a server without reconfiguration is about to serve. After a recovery, an old file must lead to
// this edit, and not to the quorum before it. A member whose history has a membership may also lack the file until now. It may wait.
func (ms *membership) storeServedList() {
	if ms.m.config.Reconfig || ms.m.following.active() {
		return
	}
	if ms.choice == editedList {
		ms.choice = unchangedList
		ms.unsaved = true
	}
	if logged, err := messages.ParseMembership(ms.inHistory()); ms.unsaved || (err == nil && logged.Version != 0) {
		ms.record(ms.logFailure)
	}
}

// record writes the file unless it is up to date, with or without reconfiguration, and then calls done. A member needs the file if its
// history can have a newer membership than its list, as after an edit: checkMissing would take the file for lost. It may wait.
func (ms *membership) record(done func(error)) {
	if ms.recorded && !ms.unsaved {
		done(nil)
		return
	}
	ms.recorded = true
	ms.store(done)
}

// mayHaveHadPeers reports whether the directory has been a member's, unless its roster shows that it was the only one.
func (id *identity) mayHaveHadPeers() bool { return id.Member && len(id.Roster.Entries) != 1 }

// checkMissing returns an error if a server has lost the only record of its current membership. It would otherwise count votes by the
// members that it started with. A membership is stored before its transaction is logged, so a newer one in the history proves that.
func (ms *membership) checkMissing() error {
	m, missing := ms.m, ms.missing
	ms.missing = false
	if !missing || m.following.active() || !m.identity.mayHaveHadPeers() {
		return ms.damage
	}
	newest, err := messages.ParseMembership(ms.inHistory())
	if err != nil {
		return ms.damage
	}
	static := !m.config.Reconfig && newest.Version == quorum.FirstVersion // only lists have changed the voters
	if static || !supersedes(newest, ms.Current()) {
		if m.config.Joined && ms.Commit(newest) { // a leader would otherwise commit the addresses and observers of its first day again
			ms.unsaved = true
		}
		return ms.damage
	}
	n, _ := m.data.Tree.LookupString(messages.ConfigPath)
	if m.config.Joined || ms.isDynamic(newest) || n.Version() == messages.ReconfigVersion {
		ms.damage = fmt.Errorf("%s is missing: %w", path.Join(m.config.DataDir, persistence.MembershipFile), persistence.ErrRepairable)
		ms.recorded = true
	}
	return ms.damage
}
