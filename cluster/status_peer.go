package cluster

import "github.com/troupekeeper/troupe/cluster/internal/peer"

type (
	// PeerStatus is what the peer publishes about this server.
	PeerStatus = peer.Status
	// Candidacy describes the history of a server that is looking for a leader.
	Candidacy = peer.Candidacy
	// RoleEnd records why a server's last role ended.
	RoleEnd = peer.RoleEnd
	// KeeperBlocker is a member that keeps the ensemble from using ClickHouse Keeper's extensions.
	KeeperBlocker = peer.KeeperBlocker
	// ExclusionKind classifies an Exclusion.
	ExclusionKind = peer.ExclusionKind
)

// The kinds of exclusion.
const (
	ExcludedNewDirectory   = peer.ExcludedNewDirectory
	ExcludedReplaced       = peer.ExcludedReplaced
	ExcludedOlderEnsemble  = peer.ExcludedOlderEnsemble
	ExcludedDigest         = peer.ExcludedDigest
	ExcludedStandaloneData = peer.ExcludedStandaloneData
	ExcludedDamaged        = peer.ExcludedDamaged
)
