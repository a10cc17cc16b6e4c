package zookeeper

import "github.com/troupekeeper/troupe/messages"

// Phase is the progress of following ZooKeeper.
type Phase string

// The phases, in order. Losing the leader in PhaseFollowing returns to PhaseLooking.
const (
	PhaseLooking   Phase = "looking"    // looking for ZooKeeper's leader
	PhaseCopying   Phase = "copying"    // copying its snapshot or the missing history
	PhaseFollowing Phase = "following"  // applying each transaction as it is committed
	PhaseStopped   Phase = "stopped"    // permanently stopped, because the trees differ
	PhaseTakenOver Phase = "taken-over" // ZooKeeper has stopped and this ensemble has taken over; survives restarts
)

// Status describes the state of following a ZooKeeper ensemble, for commands and metrics. It is replaced, never modified.
type Status struct {
	Phase    Phase
	Reason   string        // why there is no leader or why following has stopped; empty otherwise
	Leader   string        // the quorum address (host:port) of ZooKeeper's leader; empty if there is none
	Epoch    uint32        // the epoch of the current or last leader
	Zxid     messages.Zxid // the last transaction that this server has
	Proposed messages.Zxid // the leader's last proposal as of its last ping
	// Quiet is the number of pings from the leader since the last transaction. If Quiet >= 2 and Proposed == Zxid, this server has
	// everything that was committed before the first of those pings.
	Quiet int
	// Waiting is the number of writes from this server's clients that ZooKeeper has not answered yet.
	Waiting int
	// Members is ZooKeeper's own configuration as text, as sent by its leader (3.5 and later). It is empty if the leader has not sent one.
	Members string
}

// TakeOver makes this server stop following ZooKeeper, which has been shut down permanently, so that its own ensemble continues alone.
// To is the member that will lead. Zxid is the end of ZooKeeper's history; a server whose history ends at a different zxid rejects the
// request. Done is called once, on any goroutine: with nil when the takeover is durable, or with the reason why the server keeps
// following.
//
// To is 0 for a server that was down when the others took over. That server joins the others as it would after a restart, unless its
// history extends beyond Zxid, the point at which they took over. Zxid is 0 if that point is unknown.
type TakeOver struct {
	To   messages.ServerID
	Zxid messages.Zxid
	Done func(error)
	// Inherited is set for a server that never followed ZooKeeper. Such a server became a member after its ensemble took over at Zxid, and
	// it only records that the takeover happened.
	Inherited bool
}
