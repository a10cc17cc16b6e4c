package cluster

import (
	"time"

	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/cluster/internal/detector"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
)

// DetectorStatus describes the early detection of a silent leader. It is the zero value if that is turned off.
type DetectorStatus struct {
	// LeaderTimeout is the current wait for a silent leader. False alarms raise it above Options.LeaderTimeout for a while.
	LeaderTimeout    time.Duration
	FalseAlarms      int64
	LastFalseAlarmUs int64 // monotonic time; 0 if there was none
	// LeaseLapsed is true while clients wait because the leader, which may be this server, has no recent contact with a quorum.
	LeaseLapsed bool
}

// detects reports whether this server takes part in the early detection of a silent leader.
func (m *member) detects() bool {
	return m.LeaderTimeout >= time.Millisecond && m.LeaderTimeout < m.Tick*time.Duration(m.SyncLimit)
}

// installDetector creates the failure detector, and connects it with the clients' connections, the peer and the status.
func (m *member) installDetector() {
	o := detector.Options{Self: m.Self.ID, TimeoutMs: m.LeaderTimeout.Milliseconds(), SyncLimitMs: m.Tick.Milliseconds() * int64(m.SyncLimit)}
	var last detector.Status
	publish := func(lease detector.Lease, s detector.Status) {
		connection.SetLease(m.rt, lease.UntilMs*1000)
		if s == last {
			return
		}
		m.Board.detector.Store(&DetectorStatus{
			LeaderTimeout: time.Duration(s.TimeoutMs) * time.Millisecond, FalseAlarms: s.FalseAlarms, LastFalseAlarmUs: s.LastFalseAlarmMs * 1000,
			LeaseLapsed: s.Lapsed,
		})
		if s.Lapsed && !last.Lapsed {
			m.post(peer.LeaseLapsed{ContactMs: lease.ContactMs})
		} else if last.Lapsed && !s.Lapsed {
			m.post(peer.LeaseRenewed{})
		}
		last = s
	}
	detector.Install(m.rt, o, publish)
}
