package peer

import (
	"slices"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/messages"
)

// The peer stores the last known features of all members with its identity. zab/leader_features.go describes how the members exchange them.

// features returns this server's own features and its list of all members' features.
func (id *identity) features() messages.MemberFeatures {
	own := messages.FeatureSeen | messages.FeatureKeeperRelease | messages.FeatureSubtrees | messages.FeatureSubtreeAccess |
		messages.FeatureMemberLists
	if id.m.config.TLSPort {
		own |= messages.FeatureTLSPort
	}
	if id.m.config.KeeperEnabled {
		own |= messages.FeatureKeeperEnabled
	}
	if id.m.config.Preferred {
		own |= messages.FeaturePreferred
	}
	if id.m.config.FollowerCommit {
		own |= messages.FeatureFollowerCommit
	}
	return messages.MemberFeatures{Own: own, Entries: id.Features}
}

// saveFeatures applies and stores the leader's list. If the write fails, the next write of the identity includes the list. It may wait.
func (id *identity) saveFeatures(entries []messages.FeatureEntry) {
	merged := roster.Features(id.Features).Merge(entries)
	if slices.Equal(merged, id.Features) {
		return
	}
	id.Features = merged
	id.m.status.show()
	id.tryStore(id.Identity)
}

// commonFeatures returns the features that all current members have, and the members that lack ClickHouse Keeper's extensions.
func (id *identity) commonFeatures() (common messages.Features, blockers []KeeperBlocker) {
	m, known := id.m, id.features()
	common = known.Own
	for _, member := range m.members.Current().Members {
		features := known.Own
		if member.ID != m.config.Self {
			features = roster.Features(known.Entries).Assumed(member.ID)
		}
		common &= features
		if features&messages.FeatureKeeperEnabled == 0 {
			blockers = append(blockers, KeeperBlocker{member.ID, features})
		}
	}
	if m.following.active() { // ZooKeeper's leader executes the writes
		common = 0
	}
	return common, blockers
}
