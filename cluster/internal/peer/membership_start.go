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

// This file chooses between the configured and the stored membership. An edited list overrides the stored one, so that an operator can
// move the members, or continue with the survivors of a lost majority. An old file that has been put back must not, because its quorum
// could elect a second leader. An old dynamic file has a lower version. A static file has no version, so the data directory records the
// quorums that its configuration has listed.

// listed returns the recorded quorums. A new directory, or one of an earlier release, starts the record with its configuration. If that
// is a later dynamic file, any static list may be an old one.
func listed(kept persistence.Memberships) []string {
	switch {
	case len(kept.Listed) > 0:
		return kept.Listed
	case kept.Configured.Version <= messages.MakeZxid(1, 1): // the first transaction only gives the original list a version
		return []string{quorum.Describe(kept.Configured)}
	}
	return []string{quorum.Unknown}
}

// supersedes reports whether a membership is newer than another one, and has a different quorum.
func supersedes(m, old messages.Membership) bool {
	return m.Version > old.Version && quorum.Describe(m) != quorum.Describe(old)
}

// isOutdated reports whether a configured list would undo a reconfiguration that is, or may be, committed.
func isOutdated(configured messages.Membership, stored persistence.Memberships) bool {
	if !supersedes(stored.Current, configured) && !supersedes(stored.Proposed, configured) {
		return false
	}
	if configured.Version != 0 && stored.Configured.Version != 0 {
		return configured.Version < stored.Configured.Version || configured.Equal(stored.Configured)
	}
	if configured.Version != 0 && configured.Version >= stored.Current.Version {
		return false
	}
	known := slices.Contains(listed(stored), quorum.Describe(configured)) || slices.Contains(listed(stored), quorum.Unknown)
	return known && !allMoved(configured, stored)
}

// allMoved reports whether a list of several servers has no address that a member has had, as after a move or in a copy of the ensemble.
func allMoved(configured messages.Membership, stored persistence.Memberships) bool {
	for _, m := range slices.Concat(stored.Current.Members, stored.Former.Members, stored.Configured.Members) {
		now, _ := configured.Member(m.ID)
		if slices.ContainsFunc(now.Addresses, func(a messages.MemberAddress) bool { return slices.Contains(m.Addresses, a) }) {
			return false
		}
	}
	return len(configured.Members) > 1 // a server's own line may have a wildcard
}

// NewMembershipView creates the view of a server that starts. The stored membership, if it was found, counts as long as the configured one
// is unchanged or outdated. Otherwise an operator has edited the configuration, which then counts, and edited is true.
func NewMembershipView(self messages.ServerID, configured messages.Membership, stored persistence.Memberships, found bool,
) (v MembershipView, edited bool) {
	if !found {
		stored = persistence.Memberships{Configured: configured, Current: configured}
	}
	stored.Listed = listed(stored)
	v = MembershipView{self: self, kept: stored}
	switch {
	case configured.Equal(stored.Configured), configured.Equal(stored.Current):
		v.Configured(configured)
	case !isOutdated(configured, stored):
		v.edit(configured)
		return v, true
	}
	return v, false
}

// edit puts an edited list into effect. The quorum that it replaces leaves the record, so that another edit can return to it.
func (v *MembershipView) edit(configured messages.Membership) {
	was, is := quorum.Describe(v.kept.Current), quorum.Describe(configured)
	record := slices.Clone(v.kept.Listed)
	if i := slices.Index(record, was); i >= 0 {
		record = slices.Delete(record, i, i+1)
		v.displaced = was
	}
	v.kept = persistence.Memberships{Configured: configured, Current: configured, Listed: record}
	v.recordListed(is)
}

func (v *MembershipView) recordListed(described string) {
	if !slices.Contains(v.kept.Listed, described) {
		v.kept.Listed = append(slices.Clone(v.kept.Listed), described)
	}
}

// load creates the view from the files. It uses the configured membership if the stored one is damaged.
func (ms *membership) load(files Files) {
	m, config, stored := ms.m, &ms.m.config, files.Members
	ms.missing = !files.MembersFound && files.MembersErr == nil
	ms.recorded = len(stored.Listed) > 0 || errors.Is(files.MembersErr, persistence.ErrRepairable)
	if !ms.recorded && !ms.isDynamic(stored.Current) { // an earlier release stops updating the file when reconfiguration is disabled
		files, ms.missing = Files{}, true
	}
	if !config.Reconfig && ms.isDynamic(stored.Current) && stored.Configured.Version == 0 && !config.Membership.Equal(stored.Configured) {
		files.Members.Listed = []string{quorum.Describe(stored.Current)} // after a recovery, an edit may give the lost ids new addresses
	}
	ms.damage = files.MembersErr
	ms.outdated = !config.Joined && isOutdated(config.Membership, files.Members)
	ms.unsaved = files.MembersFound && !ms.outdated && !ms.isDynamic(stored.Current)
	var edited bool
	ms.MembershipView, edited = NewMembershipView(config.Self, config.Membership, files.Members, files.MembersFound && !ms.unsaved)
	if config.SeekVote && ms.isDynamic(stored.Current) {
		ms.SeekVote()
	}
	switch {
	case edited && !config.Reconfig:
		ms.kept.Current.Version = stored.Current.Version // an older version would yield to that of the other members
		ms.kept.Listed = []string{quorum.Describe(config.Membership)}
	case edited && stored.Current.Version > 0 && !supersedes(stored.Current, config.Membership):
		ms.CountSince(stored.Current.Version - 1) // edited addresses yield to the stored membership, but not to an earlier quorum
	}
	switch current := ms.Current(); {
	case edited:
		m.log(Warn, "the membership in the configuration file was edited manually; using it instead of the stored membership",
			"configured", config.Membership.String(), "kept", stored.Current.String())
	case ms.outdated:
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
	if !supersedes(newest, ms.Current()) {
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
