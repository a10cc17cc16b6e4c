package zab

import (
	"slices"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/messages"
)

// The leader collects the features of all servers and distributes the list:
//
//	learner                        leader
//	Hello (featuresFlag) →
//	LearnerInfo →
//	                             ← MemberFeatures, LeaderInfo
//	MemberFeatures, EpochAck →
//	                             ← MemberFeatures, whenever the list has changed
//	                             ← UpToDate
//
// The leader therefore has the lists of a quorum before it is established, and a learner has the leader's list before it serves clients.
//
// A server usually becomes a member before it first connects. Once all members have Keeper's extensions on, the list records that a new
// member is assumed to have them too (roster.NewMembers). Every member has that entry long before a reconfiguration, so no order of
// messages, restart or leader change turns the flags off. The assumption ends with the new member's promise, before it receives any data.
//
// ClickHouse reads those flags once per session, so adding a member must not turn them off even for a moment. Without the assumption, a
// member that was never seen has no features.
//
// The list exists because some requests may be accepted only if every member can handle them (stage.Keeper). A member that is down keeps
// its entry (scenario leader/features_members), so the list is not a fence: a member can be downgraded while it is down, and the others
// notice only when it returns. Everything that depends on the list must therefore produce transactions that a member without the feature
// either applies or refuses clearly.
//
// The exchange also keeps out unsupported releases. The leader drops such a learner before its promise counts. A learner finds the leader's
// features in the leader's entry, which may be outdated in the first list. It therefore checks that entry at UpToDate, before it has
// acknowledged a proposal or served a client.

// supported reports whether a server with these features runs a release that may serve together with this one.
func supported(f messages.Features) bool { return f&messages.FeatureSubtreeAccess != 0 }

// leaderAccepts is in the field Own of every supported leader's list.
const leaderAccepts = messages.FeatureSessionMoves | messages.FeatureDiskWaits

// featuresFlag is a bit in the Incarnation field of a learner's Hello, which cannot be extended with new fields. A leader of 0.7 sends
// MemberFeatures only if it is set.
const featuresFlag = 1 << 62

// SaveFeatures gives the peer the leader's list of features.
type SaveFeatures struct {
	Generation int
	Entries    []messages.FeatureEntry
}

// featureList asks a learner handler to send the leader's list to its learner.
type featureList []messages.FeatureEntry

// leaderFeatures maintains and distributes the leader's list of features.
type leaderFeatures struct {
	leader             *Leader
	own                messages.Features // 0 if this leader maintains no list
	current, published roster.Features
}

// learnerFeatures is the leader's knowledge of one learner's features.
type learnerFeatures struct {
	reported messages.Features // 0 until it has replied
	listSent roster.Features
}

// request sends the list to a learner that has just connected, which replies with its own.
func (f *leaderFeatures) request(s *learnerState) {
	if f.own != 0 {
		s.listSent = f.current
		f.leader.send(ToLearner, s.id, featureList(f.current))
	}
}

// reported merges a learner's reply.
func (f *leaderFeatures) reported(server messages.ServerID, m *messages.MemberFeatures) {
	if s := f.leader.learners[server]; s != nil {
		s.reported, f.current = m.Own, f.current.Merge(m.Entries)
	}
}

// maintain brings the list up to date with the learners and the membership, and distributes it if it has changed.
func (f *leaderFeatures) maintain() {
	l := f.leader
	if f.own == 0 || l.inDiscovery() || l.ended {
		return
	}
	f.enter(l.self, f.own)
	l.each(func(s *learnerState) {
		if s.phase >= learnerPromised {
			f.enter(s.id, s.reported)
		}
	})
	for _, e := range f.current { // the id of a former member may be given to a server with other features
		_, member := l.members.Member(e.Server)
		if !member && l.change == nil && e.Server != l.self && e.Server != roster.NewMembers && l.learners[e.Server] == nil {
			f.enter(e.Server, 0)
		}
	}
	f.enter(roster.NewMembers, f.ofNewMembers())
	if !slices.Equal(f.current, f.published) {
		f.published = f.current
		l.send(ToPeer, 0, &SaveFeatures{Entries: f.current})
	}
	l.each(func(s *learnerState) {
		if s.reported != 0 && !slices.Equal(f.current, s.listSent) {
			s.listSent = f.current
			l.send(ToLearner, s.id, featureList(f.current))
		}
	})
}

// ofNewMembers returns Keeper's features if all members have them, and otherwise 0.
func (f *leaderFeatures) ofNewMembers() messages.Features {
	const keeper = messages.FeatureKeeperRelease | messages.FeatureKeeperEnabled
	lacks := func(m messages.Member) bool { return f.current.Assumed(m.ID)&keeper != keeper }
	if f.own&keeper != keeper || slices.ContainsFunc(f.leader.members.Members, lacks) {
		return 0
	}
	return keeper
}

func (f *leaderFeatures) enter(server messages.ServerID, features messages.Features) {
	if f.current.Of(server) != features {
		f.current = f.current.Write(server, features, f.leader.epoch)
	}
}
