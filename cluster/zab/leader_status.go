package zab

import (
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Phase is how far a role has come (Junqueira, Reed, Serafini, DSN 2011, section IV).
type Phase uint32

// The phases, in their order.
const (
	PhaseElection        Phase = 0 // who is to lead
	PhaseDiscovery       Phase = 1 // the epoch
	PhaseSynchronization Phase = 2 // the common history
	PhaseBroadcast       Phase = 3 // established
)

// String is the word that commands print, which is ZooKeeper's.
func (p Phase) String() string {
	switch p {
	case PhaseElection:
		return "election"
	case PhaseDiscovery:
		return "discovery"
	case PhaseSynchronization:
		return "synchronization"
	case PhaseBroadcast:
		return "broadcast"
	}
	return "unknown"
}

// Tally is what is known of a number that was measured several times. The zero value has seen none.
type Tally struct {
	Count, Last, Min, Max, Sum int64
}

// Add takes one more measurement in.
func (t *Tally) Add(v int64) {
	if t.Count == 0 || v < t.Min {
		t.Min = v
	}
	if t.Count == 0 || v > t.Max {
		t.Max = v
	}
	t.Count++
	t.Last = v
	t.Sum += v
}

// LeaderStatus is what the leader alone knows.
type LeaderStatus struct {
	Learners     []LearnerStatus // by rising id
	Proposals    Tally           // sizes of proposals in bytes
	PendingSyncs int             // syncs that are not answered yet
	// Proposed and Committed are the last transactions that were proposed and committed when Learners was collected.
	Proposed, Committed messages.Zxid
	Durable             messages.Zxid // the last transaction on the leader's own disk
	// TransferLimit is how long a leadership transfer may take, as derived from the current round trips and commits.
	TransferLimit time.Duration
}

// LearnerStatus is one learner that is connected to this leader.
type LearnerStatus struct {
	ID            messages.ServerID
	Address       string // of the other end, host:port
	Observer      bool
	Synced        bool          // it is up to date and takes part in the broadcast
	Acked         messages.Zxid // the last transaction that it has on disk; of an observer: the last that it was sent
	DiskFull      bool          // it cannot be relied on for a quorum, and Acked may include committed transactions that it has in memory only
	HeardUs       int64         // when its last message came, monotonic microseconds
	RoundTripUs   int64         // the recent average of its heartbeats; 0 if it is unknown
	EstablishedMs int64         // when it connected, milliseconds since 1970
	Queued        int           // messages that wait to be written
	QueuedBytes   int64
	Received      int64 // messages since it connected
	Sent          int64
	Requests      int64 // requests of its clients among those

	List messages.Membership // the members that it requests; empty if it requests none
}

// StatusReporter is told what a role is doing, for commands and metrics.
type StatusReporter interface {
	// PutPhase is called by the leader or the learner when a phase begins.
	PutPhase(p Phase)
	// PutLeader is called by the leader at each of its ticks, and before it or a learner starts to serve.
	PutLeader(s LeaderStatus)
}
