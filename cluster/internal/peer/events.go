package peer

import (
	"errors"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Event is an input of the machine: one of the types in this file, the event of a timer, or a message that the election, the leader, the
// learner, a stage or the disk monitor sends to the peer.
type Event = any

// Events from the peer actor itself.
type (
	// Start is the first event.
	Start struct{}
	// Stopping reports that the server is shutting down. The machine halts.
	Stopping struct{}
	// Stopped reports that all children have stopped. Last is the outcome of the Disk operation that was in progress, if there was one.
	Stopped struct{ Last Done }

	// Done is the outcome of an Operation.
	Done struct {
		Data   *persistence.Recovered // the state on disk after a Disk operation
		Result any                    // its type is given by the Task
		Err    error
	}

	// RefreshPorts requests another UpdatePorts, for example to retry opening a port.
	RefreshPorts struct{}
	// RoleActorEnded reports that the newest leader or learner actor has stopped, or has ended its term because of a stalled disk.
	RoleActorEnded struct{}
	// ChildFailed reports a panic in the leader or learner actor, or one that a pipeline does not survive.
	ChildFailed struct {
		Name   string
		Reason any
		// Role is the generation of the role whose actor has failed, and Pipeline the one in which the failed stage's pipeline started. At
		// most one of them is not 0.
		Role, Pipeline int
	}
)

// Events from other actors that package zab and package election do not define.
type (
	// DataOutdated reports that the data of a role is too old to serve, or is recent enough again.
	DataOutdated struct {
		Generation int
		Outdated   bool
	}
	// LeaderLost reports that a role has lost its leader or its quorum. ContactMs is the monotonic time up to which the leader is known to
	// have heard of the clients' activity.
	LeaderLost struct {
		Generation int
		ContactMs  int64
	}
	// LeaseLapsed reports that the leader's lease has run out, so other members may have elected another leader. The role continues.
	// ContactMs is the last contact with a quorum, as in LeaderLost.
	LeaseLapsed struct{ ContactMs int64 }
	// LeaseRenewed follows each LeaseLapsed, when the quorum has returned or this server starts an election.
	LeaseRenewed struct{}
	// FinishFailed reports that the leader could not finish its term for a restore, and is still leading.
	FinishFailed struct {
		Generation int
		Err        error
	}
	// ZooKeeperDiffers reports that this server's tree differs from ZooKeeper's.
	ZooKeeperDiffers struct {
		Generation int
		Err        error
	}
	// TakeOverRejected reports that a takeover was rejected, so this server keeps following ZooKeeper.
	TakeOverRejected struct {
		Generation int
		Err        error
	}

	// ServerMet reports a handshake with another server, and its result.
	ServerMet struct {
		Credentials *messages.Credentials
		Err         error
	}
	// ServerPresent reports the membership that another server knows. Members is "" if that server is no longer present.
	ServerPresent struct {
		ID      messages.ServerID
		Members string
	}
	// MemberMoved reports that another member runs at the addresses in Line.
	MemberMoved struct{ Line messages.Member }

	// Recover asks a server that is looking for a leader to execute a recovery order; see cluster.Recover.
	Recover struct {
		Order  *persistence.RecoveryOrder
		Answer func(error)
	}
	// Fence precedes another server's recovery; see cluster.Fence.
	Fence struct{ Answer func(error) }
)

// The errors with which Recover is refused. Package cluster exports and documents them.
var (
	ErrNotLooking    = errors.New("this server has a leader or is still leaving its last role; try again")
	ErrOrderOutdated = errors.New("the recovery order is outdated")
)

// generationOf returns the generation of the role that an event belongs to; ok is false for other events. The last events of a finished
// role may arrive during the next role, which must ignore them.
func generationOf(event Event) (generation int, ok bool) {
	switch e := event.(type) {
	case *zab.SaveEpoch:
		return e.Generation, true
	case *zab.SaveMembers:
		return e.Generation, true
	case *zab.SaveRoster:
		return e.Generation, true
	case *zab.SaveFeatures:
		return e.Generation, true
	case *zab.TreeDiffers:
		return e.Generation, true
	case *zab.AdoptMembers:
		return e.Generation, true
	case *zab.LeaderActive:
		return e.Generation, true
	case *zab.LearnerActive:
		return e.Generation, true
	case *zab.LearnerLags:
		return e.Generation, true
	case *zab.RoleEnded:
		return e.Generation, true
	case *zab.TransferConfirmed:
		return e.Generation, true
	case *zab.LeadershipTransferred:
		return e.Generation, true
	case *zab.Finished:
		return e.Generation, true
	case FinishFailed:
		return e.Generation, true
	case ZooKeeperDiffers:
		return e.Generation, true
	case TakeOverRejected:
		return e.Generation, true
	case roleCheckDue:
		return e.generation, true
	case leaderReplaced:
		return e.generation, true
	}
	return 0, false
}
