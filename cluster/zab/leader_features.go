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

// featuresFlag is a bit in the Incarnation field of a learner's Hello, which cannot be extended with new fields. It announces support for
// MemberFeatures. A leader of an earlier release takes the bit for part of the incarnation, which it compares only with that of the
// learner's previous link.
const featuresFlag = 1 << 62

// SaveFeatures gives the peer the leader's list of features.
type SaveFeatures struct {
	Generation int
	Entries    []messages.FeatureEntry
}

// featureList asks a learner handler to send the leader's list to its learner.
type featureList []messages.FeatureEntry

// leaderFeatures is the leader's list of features and the progress of distributing it.
type leaderFeatures struct {
	own                messages.Features // 0 if this leader maintains no list
	current, published roster.Features
	announced          [256]bool // by server id: the learner's newest link has featuresFlag
}

// learnerFeatures is the leader's knowledge of one learner's features.
type learnerFeatures struct {
	reported messages.Features // 0 if the learner runs an earlier release
	listSent roster.Features
}

// requestFeatures sends the list to a learner that has just connected, which replies with its own.
func (l *Leader) requestFeatures(s *learnerState) {
	if f := &l.features; f.own != 0 && f.announced[s.id] {
		s.listSent = f.current
		l.send(ToLearner, s.id, featureList(f.current))
	}
}

// featuresReported merges a learner's reply.
func (l *Leader) featuresReported(server messages.ServerID, m *messages.MemberFeatures) {
	if s := l.learners[server]; s != nil {
		s.reported, l.features.current = m.Own, l.features.current.Merge(m.Entries)
	}
}

// maintainFeatures brings the list up to date with the learners and the membership, and distributes it if it has changed.
func (l *Leader) maintainFeatures() {
	f := &l.features
	if f.own == 0 || l.inDiscovery() || l.ended {
		return
	}
	l.enterFeatures(l.self, f.own)
	l.each(func(s *learnerState) {
		if s.phase >= learnerPromised {
			l.enterFeatures(s.id, s.reported|messages.FeatureSeen)
		}
	})
	for _, e := range f.current { // the id of a former member may be given to a server with other features
		_, member := l.members.Member(e.Server)
		if !member && l.change == nil && e.Server != l.self && e.Server != roster.NewMembers && l.learners[e.Server] == nil {
			l.enterFeatures(e.Server, 0)
		}
	}
	l.enterFeatures(roster.NewMembers, l.featuresOfNewMembers())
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

// featuresOfNewMembers returns Keeper's features if all members have them, and otherwise 0.
func (l *Leader) featuresOfNewMembers() messages.Features {
	const keeper = messages.FeatureKeeperRelease | messages.FeatureKeeperEnabled
	lacks := func(m messages.Member) bool { return l.features.current.Assumed(m.ID)&keeper != keeper }
	if l.features.own&keeper != keeper || slices.ContainsFunc(l.members.Members, lacks) {
		return 0
	}
	return keeper
}

func (l *Leader) enterFeatures(server messages.ServerID, features messages.Features) {
	if f := &l.features; f.current.Of(server) != features {
		f.current = f.current.Write(server, features, l.epoch)
	}
}
