package cluster

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// PeerStatus is what the peer actor tells of this server.
type PeerStatus struct {
	ID        messages.ServerID
	State     messages.ServerState
	Leader    messages.ServerID   // whom it follows, itself when it leads; 0 while it looks
	Epoch     uint32              // that the leader has begun, 0 before one is known
	Members   messages.Membership // in effect, with the addresses in this server's list
	Round     uint64              // of the last election
	Elections zab.Tally           // how long elections took, in milliseconds; Count is how many have ended
	Looking   int64               // how many have begun
	Transfers int64               // how many leadership transfers it has taken part in
	SinceUs   int64               // when the state began, monotonic microseconds
	ReadOnly  bool                // it looks, and serves reads meanwhile
	Lagging   bool                // it follows a leader, but serves no clients because its data is more than syncLimit old
	Alone     bool                // it is the only member, and was a server that runs alone before it began to follow a ZooKeeper
	Candidacy *Candidacy          // of the present search; nil: none has begun, or it is over

	LastEnd *RoleEnd // nil if no role has ended yet
	// TransferFault is the fault that caused the last of Transfers. It is empty if there was none, or if another server was the leader.
	TransferFault string
	// UnsteadyUntilUs is the monotonic time before which this server may fall behind again, because it has just been lagging or
	// has repeatedly lost its leader.
	UnsteadyUntilUs int64

	Recovery *messages.RecoveryMark // the last recovery in this server's history; nil: there was none

	Ensemble  messages.EnsembleID // 0 until a quorum has confirmed one
	Directory messages.DirectoryID
	Excluded  *Exclusion // nil unless this server is kept from voting or serving

	Moved []messages.Member // the new addresses of members, until a reconfiguration has put them into Members

	KeeperBlockers []KeeperBlocker         // members that are not known to have keeper.compatible=true
	Features       []messages.FeatureEntry // the last known features of each server; must not be modified
	// List has the server.N lines, which need not be in effect. It is empty for a server that has joined.
	List messages.Membership
	// Founders is how many servers this one waits for to found an ensemble. It is 0 if it knows of an ensemble, or needs only a quorum.
	Founders int
}

// Candidacy is what a server brings that looks for a leader.
type Candidacy struct {
	Accepted, Current uint32        // epochs: the newest one that it has promised to follow, and that of its history
	Last              messages.Zxid // where its history ends
	Abstains          bool          // it has lost data, and doesn't vote
	Proposed          messages.Membership
	Standalone        *persistence.StandaloneRun // nil unless its history ends with standalone transactions
	Doubt             *persistence.Doubt         // nil unless its files fail their checks; the history is then the one that it can read
}

// Status is all of it, as of about one moment. It is a value and shares nothing that changes.
type Status struct {
	PeerStatus
	zab.LeaderStatus
	DetectorStatus
	Phase zab.Phase
	// OtherLeader is a server that a quorum has followed since this server's last role began, and that is not its leader; 0 if none is known.
	OtherLeader messages.ServerID
	// Following is how this server follows a ZooKeeper ensemble, or nil. It remains set after a takeover: see FollowsZooKeeper.
	Following *zookeeper.Status
}

// StatusBoard is where the actors of a server put up what they are doing, for commands and metrics to read. Each part has
// one writer; what is put up is not changed afterwards. The zero value is ready: a server that looks.
type StatusBoard struct {
	peer     atomic.Pointer[PeerStatus]
	leader   atomic.Pointer[zab.LeaderStatus]
	phase    atomic.Uint32
	contacts atomic.Pointer[map[messages.ServerID]Contact]
	refusals atomic.Pointer[[]Refusal]
	names    atomic.Pointer[dns.Cache]
	detector atomic.Pointer[DetectorStatus]
	// otherLeader is Status.OtherLeader.
	otherLeader atomic.Uint32
	// Following is for the actor that follows a ZooKeeper ensemble; nil in it: nobody does.
	Following atomic.Pointer[zookeeper.Status]
}

// Contact tells of the connection for elections to another server.
type Contact struct {
	Up   bool
	AtMs int64 // when it came up or, if it isn't up, when it was lost: milliseconds since 1970
	// TimedOut is true if the link was lost although neither side closed it. A process that ends closes its links.
	TimedOut bool
}

// PutContact is for the election: when such a connection comes up, and when it is lost.
func (b *StatusBoard) PutContact(id messages.ServerID, c Contact) {
	next := map[messages.ServerID]Contact{}
	if old := b.contacts.Load(); old != nil {
		maps.Copy(next, *old)
	}
	next[id] = c
	b.contacts.Store(&next)
}

// Contact is the last one with another server; ok is false if there was none since this server's start.
func (b *StatusBoard) Contact(id messages.ServerID) (c Contact, ok bool) {
	if all := b.contacts.Load(); all != nil {
		c, ok = (*all)[id]
	}
	return c, ok
}

// PutPeer is for the peer actor: at each change of what it tells, and before it starts the actors of a role. With a new
// state the role begins at discovery, and what an earlier leader has put up comes down.
func (b *StatusBoard) PutPeer(s PeerStatus) {
	if old := b.peer.Load(); old == nil || old.State != s.State {
		if s.State != messages.Looking {
			b.otherLeader.Store(0)
		}
		b.leader.Store(nil)
		b.PutPhase(zab.PhaseDiscovery)
	}
	b.peer.Store(&s)
}

// PutLeader is for the leader actor: at each of its ticks, and before it or a learner starts to serve.
func (b *StatusBoard) PutLeader(s zab.LeaderStatus) { b.leader.Store(&s) }

// PutPhase is for the leader or the learner, when a phase begins.
func (b *StatusBoard) PutPhase(p zab.Phase) { b.phase.Store(uint32(p)) }

// Status reads the board. What a leader has left behind is not shown in another state.
func (b *StatusBoard) Status() (s Status) {
	if p := b.peer.Load(); p != nil {
		s.PeerStatus = *p
	}
	s.OtherLeader = messages.ServerID(b.otherLeader.Load())
	if s.State != messages.Looking {
		s.Phase = zab.Phase(b.phase.Load())
	}
	if l := b.leader.Load(); l != nil && s.State == messages.Leading {
		s.LeaderStatus = *l
	}
	if d := b.detector.Load(); d != nil {
		s.DetectorStatus = *d
	}
	s.Following = b.Following.Load()
	return s
}

// FollowsZooKeeper reports whether this server follows a ZooKeeper ensemble from which its own has not taken over yet.
func (s Status) FollowsZooKeeper() bool {
	return s.Following != nil && s.Following.Phase != zookeeper.PhaseTakenOver
}

// Voter tells whether this server votes.
func (s Status) Voter() bool { return s.votes(s.ID) }

func (s Status) votes(id messages.ServerID) bool { return slices.Contains(s.Members.Voters(), id) }

// Synced counts the learners that are up to date: followers, of these the ones whose vote doesn't count because the
// membership doesn't have them, and observers.
func (s Status) Synced() (followers, nonVoting, observers int) {
	for _, l := range s.Learners {
		switch {
		case !l.Synced:
		case l.Observer:
			observers++
		default:
			followers++
			if !s.votes(l.ID) {
				nonVoting++
			}
		}
	}
	return followers, nonVoting, observers
}
