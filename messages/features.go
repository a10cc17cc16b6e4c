package messages

// Features is a set of facts about a member's release and settings that the other members depend on. 0 means that nothing is known about
// the member. The values are sent between servers and stored on disk.
type Features uint32

const (
	// FeatureSeen is set for every member that has connected.
	FeatureSeen Features = 1 << iota
	// FeatureKeeperRelease means that the member's release supports ClickHouse Keeper's extensions.
	FeatureKeeperRelease
	// FeatureKeeperEnabled means that the member has the setting keeper.compatible.
	FeatureKeeperEnabled
	// FeatureSessionMoves means that a leader accepts SessionMoves. It appears only in MemberFeatures.Own.
	FeatureSessionMoves
	// FeatureDiskWaits means that a leader accepts DiskWait. It appears only in MemberFeatures.Own.
	FeatureDiskWaits
	// FeatureSubtrees means that the member keeps new nodes in the subtrees of users private while it leads.
	FeatureSubtrees
	// FeatureTLSPort means that the member has a TLS client port or the setting hideClientAddresses; see ChangeRules.TLSPort.
	FeatureTLSPort
	// FeatureSubtreeAccess means that the member enforces and preserves the seals and shares of subtrees. A server without
	// it is refused (UnsupportedRelease).
	FeatureSubtreeAccess
	// FeatureFollowerCommit means that the member has the setting followerCommit, and sends or accepts Offer.
	FeatureFollowerCommit
	// FeaturePreferred means that the member's own leader.prefer lists it.
	FeaturePreferred
	// FeatureMemberLists means that the member treats its server.N lines as a request, and accepts MemberList while it leads.
	// Every release from 0.8 on sets it, whatever its settings, so it also distinguishes those releases from 0.7.
	FeatureMemberLists
	// FeatureReconnects means that a leader accepts Reconnect. It appears only in MemberFeatures.Own.
	FeatureReconnects
)

// FeatureEntry holds the last known features of a server.
type FeatureEntry struct {
	Server   ServerID `json:"server"`
	Features Features `json:"features"`
	// Version determines which of two entries for the same server is newer, like RosterEntry.Version.
	Version Zxid `json:"version"`
}

// MemberFeatures is exchanged between a leader and a learner. The leader sends it before LeaderInfo and after each change. The learner
// replies to the first one, before its EpochAck.
type MemberFeatures struct {
	Own     Features       // of the sender
	Entries []FeatureEntry // sorted by server id, and never modified
}

// MemberList holds the members that a learner requests. It follows the learner's MemberFeatures if the leader has FeatureMemberLists.
type MemberList struct {
	Lines string // as from Membership.Lines
}
