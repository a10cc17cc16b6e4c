package cluster

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
)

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
