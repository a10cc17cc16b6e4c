package peer

import (
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// This file chooses between the configured and the stored membership. An edited list overrides the stored one, so that an operator can
// move the members, or continue with the survivors of a lost majority. An old file that has been put back must not, because its quorum
// could elect a second leader. An old dynamic file has a lower version. A static file has no version, so the data directory records the
// quorums that its configuration has listed. No list is old as long as only lists have changed the voters, which the directory records too.
//
// TestMembershipSequences in cluster/sim enumerates the operator's steps, and lists the outcomes that cannot be avoided.

// choice is the outcome of the comparison of the configuration with the stored membership.
type choice int

const (
	nothingStored choice = iota // the configured list counts, because no stored membership does
	staticList                  // the configured list counts, because reconfiguration is disabled; it replaces the stored membership
	unchangedList               // the stored membership counts, and the configuration has not been edited
	editedList                  // the configured list counts, because an operator has edited it
	outdatedList                // the stored membership counts, because the list would undo a reconfiguration or a recovery
)

// unversioned is the value of Memberships.Unchanged for a list that no leader has given a version yet.
const unversioned messages.Zxid = 1

// choose returns the outcome for a server that starts, and the view that results from it.
func choose(c *Config, stored persistence.Memberships, found bool) (choice, MembershipView) {
	configured, unchanged := c.Membership, unchangedUpTo(stored)
	dynamic := c.Reconfig || isRecovered(stored.Current)
	record := stored
	if !c.Reconfig && dynamic && stored.Configured.Version == 0 && !configured.Equal(stored.Configured) {
		record.Listed = []string{quorum.Describe(stored.Current)} // after a recovery, an edit may give the lost ids new addresses
	}
	outdated := !c.Joined && isOutdated(configured, record)
	afresh, _ := NewMembershipView(c.Self, configured, persistence.Memberships{}, false)
	afresh.kept.Unchanged = unchangedUpTo(afresh.kept)
	switch {
	case !found:
		return nothingStored, afresh
	case !dynamic && len(stored.Listed) == 0: // release 0.4 stops updating the file when reconfiguration is disabled
		if stored.Current.Version == quorum.FirstVersion {
			afresh.kept.Unchanged = max(afresh.kept.Unchanged, quorum.FirstVersion)
		}
		return nothingStored, afresh
	case !dynamic && (unchanged != 0 || !outdated):
		afresh.kept.Unchanged = max(afresh.kept.Unchanged, unchanged)
		return staticList, afresh
	}
	v, edited := NewMembershipView(c.Self, configured, record, true)
	v.kept.Unchanged = unchanged
	switch {
	case outdated:
		return outdatedList, v
	case !edited:
		return unchangedList, v
	case !c.Reconfig:
		v.kept.Current.Version = stored.Current.Version // an older version would yield to that of the other members
		// A list that a reconfiguration or the recovery has replaced remains an old one.
		if old := stored.Configured; old.Version != 0 {
			v.kept.Configured = old
		} else if supersedes(stored.Current, old) && supersedes(v.kept.Current, old) {
			v.kept.Configured, v.kept.Listed = old, listed(stored)
		}
	case stored.Current.Version > 0 && !supersedes(stored.Current, configured):
		v.CountSince(stored.Current.Version - 1) // edited addresses yield to the stored membership, but not to an earlier quorum
	}
	return editedList, v
}

// isRecovered reports whether a membership is that of a recovery, or a later one.
func isRecovered(m messages.Membership) bool { return m.Version.Epoch() >= messages.RecoveryGap }

// isRestated reports whether a membership has no version, or that of a term's first transaction. A new leader uses that transaction to
// give a configured list a version. On an idle ensemble, a reconfiguration can have it too.
func isRestated(m messages.Membership) bool {
	return m.Version == 0 || (m.Version.Counter() == 1 && !isRecovered(m))
}

// unchangedUpTo returns a version up to which no reconfiguration or recovery has changed the voters, or 0 if one may have. Earlier
// releases do not store it, so it is also derived from the first version, and from a record of only one list.
func unchangedUpTo(kept persistence.Memberships) messages.Zxid {
	current := quorum.Describe(kept.Current)
	switch {
	case kept.Proposed.Version != 0 && quorum.Describe(kept.Proposed) != current:
		return 0
	case kept.Unchanged != 0 && kept.Current.Version <= kept.Unchanged:
		return kept.Unchanged
	case kept.Current.Version == quorum.FirstVersion, isRestated(kept.Current) && slices.Equal(listed(kept), []string{current}):
		return max(kept.Current.Version, unversioned)
	}
	return 0
}

func listed(kept persistence.Memberships) []string {
	return quorum.Listed(kept.Listed, kept.Configured)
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
