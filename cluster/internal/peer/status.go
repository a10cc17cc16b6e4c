package peer

import (
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Status is what the peer publishes about this server.
type Status struct {
	// The peer actor sets these two fields.
	ID    messages.ServerID
	Alone bool // it is the only member, and was standalone before it started to follow ZooKeeper

	State     messages.ServerState
	Leader    messages.ServerID   // this server itself if it leads; 0 while it is looking
	Epoch     uint32              // the leader's epoch; 0 until one is known
	Members   messages.Membership // in effect, with the addresses in this server's list
	Moved     []messages.Member   // the new addresses of members, until a reconfiguration has put them into Members
	Round     uint64              // of the last election
	Elections zab.Tally           // the durations of elections in milliseconds; Count is how many have ended
	Looking   int64               // how many elections have started
	Transfers int64               // how many leadership transfers it has taken part in
	SinceUs   int64               // when the state started, in monotonic microseconds
	ReadOnly  bool                // it is looking, and serves reads meanwhile
	Lagging   bool                // it follows a leader, but serves no clients because its data is more than syncLimit old
	Candidacy *Candidacy          // of the current search; nil if there is none

	// List has the server.N lines, which need not be in effect. It is empty for a server that has joined.
	List messages.Membership
	// Founders is how many servers this one waits for to found an ensemble. It is 0 if it knows of an ensemble, or needs only a quorum.
	Founders int
	LastEnd  *RoleEnd // nil if no role has ended yet
	// TransferFault is the fault that caused the last of Transfers. It is empty if there was none, or if another server was the leader.
	TransferFault string
	// UnsteadyUntilUs is the monotonic time before which this server may fall behind again, because it has just been lagging or
	// has repeatedly lost its leader.
	UnsteadyUntilUs int64

	Recovery  *messages.RecoveryMark // the last recovery in this server's history; nil if there was none
	Ensemble  messages.EnsembleID    // 0 until a quorum has confirmed one
	Directory messages.DirectoryID
	Excluded  *Exclusion // nil unless this server is kept from voting or serving

	KeeperBlockers []KeeperBlocker         // members that are not known to have keeper.compatible=true
	CommonFeatures messages.Features       // those that all members are known to have
	Features       []messages.FeatureEntry // the last known features of each server; must not be modified
}

// Candidacy describes the history of a server that is looking for a leader.
type Candidacy struct {
	Accepted, Current uint32        // epochs: the newest one that it has promised to follow, and that of its history
	Last              messages.Zxid // where its history ends
	Abstains          bool          // it has lost data, and does not vote
	Proposed          messages.Membership
	Standalone        *persistence.StandaloneRun // nil unless its history ends with standalone transactions
	Doubt             *persistence.Doubt         // nil unless its files fail their checks; the history is then the one that it can read
}

// RoleEnd records why a server's last role ended, so that status can explain why the server does not serve.
type RoleEnd struct {
	Reason string
	Cause  zab.EndCause
	Leader messages.ServerID // the leader of that role, which may be this server
	CutOff bool              // the others had stopped responding, so they may have considered this server absent while it still served
	// Failures counts the consecutive roles that ended before they served clients. It is 0 if the last role served.
	Failures int
	FirstUs  int64 // when the first role ended since the server last served, in monotonic microseconds
	LastUs   int64 // when the last role ended
}

// KeeperBlocker is a member that keeps the ensemble from using ClickHouse Keeper's extensions.
type KeeperBlocker struct {
	Server   messages.ServerID
	Features messages.Features // the last known ones
}

// status maintains the Status. A change becomes visible with the next call of show.
type status struct {
	Status
	m *Machine

	shown     Status // as of the last call of show
	withdrawn bool   // other servers have seen the role end, but the machine is still waiting for the disk
	cutOffs   cutOffs
}

func (s *status) leads() bool { return s.State == messages.Leading }

// become records what this server is to others from now on.
func (s *status) become(state messages.ServerState, leader messages.ServerID) {
	if s.State != state || s.SinceUs == 0 {
		s.State, s.SinceUs, s.Candidacy = state, s.m.in.NowUs, nil
	}
	s.Leader, s.Lagging = leader, false
}

// show publishes what this server is doing, for commands and metrics.
func (s *status) show() {
	m := s.m
	s.Members = m.members.Located()
	s.Moved = m.members.moves.lines
	s.Epoch = m.epochs.Current
	if s.State == messages.Looking {
		s.Epoch = 0
	}
	s.CommonFeatures, s.KeeperBlockers = m.identity.commonFeatures()
	s.Founders = m.identity.founders()
	if !m.config.Joined {
		s.List = m.members.Kept().Configured
	}
	s.Features = m.identity.Features
	s.shown = s.Status
	s.publish()
}

func (s *status) publish() {
	shown := s.shown
	if s.withdrawn {
		shown.State, shown.Leader, shown.Epoch, shown.ReadOnly, shown.Lagging = messages.Looking, 0, 0, false, false
	}
	s.m.emit(ShowStatus{shown})
}

func (s *status) setWithdrawn(withdrawn bool) {
	s.withdrawn = withdrawn
	if s.shown.State != messages.Looking || s.shown.ReadOnly {
		s.publish()
	}
}

func (s *status) setLagging(lagging bool) {
	s.Lagging = lagging
	s.markUnsteady(0)
	s.show()
}

// markUnsteady requires this server to keep up for as long as its trouble has lasted, within 2 to cutOffMemory times syncLimit.
func (s *status) markUnsteady(troubleUs int64) {
	limit := s.m.config.SyncLimit.Microseconds()
	s.UnsteadyUntilUs = max(s.UnsteadyUntilUs, s.m.in.NowUs+min(max(troubleUs, 2*limit), cutOffMemory*limit))
}

// recordEnd records the end of the current role. It must be called before the gate closes.
func (s *status) recordEnd(why ending) {
	m, now := s.m, s.m.in.NowUs
	end := &RoleEnd{Reason: why.reason, Cause: why.cause, Leader: s.Leader, CutOff: why.cause == zab.EndedCutOff, FirstUs: now, LastUs: now}
	_, established := m.state.(*serving)
	served := m.gate.isOpen() || (established && !s.Lagging && !m.stall.stalled) // a role that has lost its leader is already suspended
	if !served {
		end.Failures = 1
		if last := s.LastEnd; last != nil {
			end.Failures, end.FirstUs = last.Failures+1, last.FirstUs
		}
	}
	s.LastEnd = end
	if end.CutOff {
		c := cutOffs{leader: s.Leader, firstUs: now, lastUs: now, repeated: s.recentlyCutOff()}
		if c.repeated {
			c.firstUs = s.cutOffs.firstUs
		}
		s.cutOffs = c
	}
}

// cutOffs recognizes a member that keeps losing the same leader, as on a slow link. It may be in sync for a moment in between, but the
// ensemble cannot rely on it.
type cutOffs struct {
	leader   messages.ServerID
	firstUs  int64 // the first loss of the current series
	lastUs   int64
	repeated bool
}

// cutOffMemory is the multiple of syncLimit within which a further loss of the same leader continues a series.
const cutOffMemory = 10

// recentlyCutOff reports whether this server has lately lost contact with its current leader.
func (s *status) recentlyCutOff() bool {
	return s.cutOffs.leader == s.Leader && s.m.in.NowUs-s.cutOffs.lastUs <= cutOffMemory*s.m.config.SyncLimit.Microseconds()
}

// noteUnsteady marks a role that starts soon after repeated timeouts with its leader. A role under another leader ends the series, because
// a quorum has then lost the former leader too.
func (s *status) noteUnsteady() {
	if s.cutOffs.leader != s.Leader {
		s.cutOffs = cutOffs{}
	}
	if s.cutOffs.repeated && s.recentlyCutOff() && s.Leader != s.m.config.Self {
		s.markUnsteady(s.m.in.NowUs - s.cutOffs.firstUs)
		s.cutOffs.repeated = false // a later role that follows no new timeout, as after a transfer, is no further trouble
	}
}
