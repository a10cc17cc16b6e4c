package peer

import (
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Status is what the machine publishes about this server. The public type cluster.PeerStatus documents the fields.
type Status struct {
	State     messages.ServerState
	Leader    messages.ServerID
	Epoch     uint32
	Members   messages.Membership
	Moved     []messages.Member
	Round     uint64
	Elections zab.Tally
	Looking   int64
	Transfers int64
	SinceUs   int64
	ReadOnly  bool
	Lagging   bool
	Candidacy *Candidacy

	List            messages.Membership
	Founders        int
	LastEnd         *RoleEnd
	TransferFault   string
	UnsteadyUntilUs int64

	Recovery  *messages.RecoveryMark
	Ensemble  messages.EnsembleID
	Directory messages.DirectoryID
	Excluded  *Exclusion

	KeeperBlockers []KeeperBlocker
	CommonFeatures messages.Features // those that all members are known to have
	Features       []messages.FeatureEntry
}

// Candidacy has the fields of cluster.Candidacy.
type Candidacy struct {
	Accepted, Current uint32
	Last              messages.Zxid
	Abstains          bool
	Proposed          messages.Membership
	Standalone        *persistence.StandaloneRun
	Doubt             *persistence.Doubt
}

// RoleEnd has the fields of cluster.RoleEnd.
type RoleEnd struct {
	Reason   string
	Cause    zab.EndCause
	Leader   messages.ServerID
	CutOff   bool
	Failures int
	FirstUs  int64
	LastUs   int64
}

// KeeperBlocker has the fields of cluster.KeeperBlocker.
type KeeperBlocker struct {
	Server   messages.ServerID
	Features messages.Features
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
