package cluster

import (
	"slices"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/messages"
)

// The peer stores the last known features of all members with its identity, and derives the state of stage.Keeper from them.
// zab/leader_features.go describes how the members exchange them.

// KeeperBlocker is a member that keeps the ensemble from using ClickHouse Keeper's extensions.
type KeeperBlocker struct {
	Server   messages.ServerID
	Features messages.Features // the last known ones
}

// features returns this server's own features and its list of all members' features.
func (a *peerActor) features() messages.MemberFeatures {
	own := messages.FeatureSeen | messages.FeatureKeeperRelease
	if a.m.Actors.Keeper.Enabled() {
		own |= messages.FeatureKeeperEnabled
	}
	return messages.MemberFeatures{Own: own, Entries: a.identity.Features}
}

// saveFeatures applies and stores the leader's list. If the write fails, the next write of the identity includes the list.
func (r *role) saveFeatures(entries []messages.FeatureEntry) {
	r.leaderHasFeatures = true
	id := &r.identity
	merged := roster.Features(id.Features).Merge(entries)
	if slices.Equal(merged, id.Features) {
		return
	}
	id.Features = merged
	r.show()
	if err := r.storeIdentity(id.Identity); err != nil {
		r.identityNotStored(err)
	}
}

// noteEarlierLeader records that the leader of an epoch runs an earlier release, if that leader has sent no list.
func (r *role) noteEarlierLeader(epoch uint32) {
	if !r.leaderHasFeatures && !r.follows() {
		r.saveFeatures(roster.Features(r.identity.Features).Write(r.status.Leader, messages.FeatureSeen, epoch))
	}
}

// publishFeatures updates stage.Keeper and the status from the list and the current membership.
func (a *peerActor) publishFeatures() {
	known := a.features()
	common := known.Own
	a.status.KeeperBlockers = nil
	for _, m := range a.members.Current().Members {
		features := known.Own
		if m.ID != a.m.Self.ID {
			features = roster.Features(known.Entries).Assumed(m.ID)
		}
		if common &= features; features&messages.FeatureKeeperEnabled == 0 {
			a.status.KeeperBlockers = append(a.status.KeeperBlockers, KeeperBlocker{m.ID, features})
		}
	}
	if a.follows() { // ZooKeeper's leader executes the writes
		common = 0
	}
	keeper := a.m.Actors.Keeper
	was := keeper.Ready()
	keeper.SetMembers(common&messages.FeatureKeeperRelease != 0, common&messages.FeatureKeeperEnabled != 0)
	switch ready := keeper.Ready(); {
	case ready && !was:
		a.log.Info().Msg("all members have keeper.compatible=true; ClickHouse Keeper's feature flags are on")
	case !ready && was:
		a.log.Info().Msg("ClickHouse Keeper's feature flags are off until all members are known to have keeper.compatible=true; " +
			"troupe status names the missing members")
	}
}
