package zookeeper

import "github.com/troupekeeper/troupe/messages"

// Phase is how far the following has come.
type Phase string

// The phases, in their order. From PhaseFollowing a lost leader leads back to PhaseLooking.
const (
	PhaseLooking   Phase = "looking"    // for ZooKeeper's leader
	PhaseCopying   Phase = "copying"    // its state, or what this server lacks of its history
	PhaseFollowing Phase = "following"  // each transaction as it is committed
	PhaseStopped   Phase = "stopped"    // for good: the two trees differ
	PhaseTakenOver Phase = "taken-over" // this server's own ensemble goes on since ZooKeeper has ended; a restart leaves it so
)

// Status is how the following of a ZooKeeper ensemble stands, for commands and metrics. It is never changed, only replaced.
type Status struct {
	Phase    Phase
	Reason   string        // why there is no leader, or why the following has stopped; "" while all is well
	Leader   string        // host:port at which ZooKeeper's leader takes observers; "" while there is none
	Epoch    uint32        // of that leader, or of the last one
	Zxid     messages.Zxid // the last transaction that this server has
	Proposed messages.Zxid // the last one that the leader had proposed when it last pinged
	// Quiet counts the leader's pings since the last transaction came. After two of them, with Proposed equal to Zxid, this server has
	// everything that was ever committed before the first.
	Quiet int
	// Waiting is how many writes of this server's clients ZooKeeper hasn't answered.
	Waiting int
	// Members is ZooKeeper's own configuration as text, as its leader has told it (3.5 on); "": it hasn't.
	Members string
}

// TakeOver ends the following, because ZooKeeper has ended for good, and has this server's ensemble go on by itself. To is the member that
// is to lead. Zxid is where ZooKeeper's history ends: a server that is elsewhere refuses. Done is called once, on any goroutine: with nil
// when the following has ended, which is durable, else with the reason why it goes on.
//
// To 0 is for a server that was away when the others took over: it joins them as after a start, unless its history goes beyond Zxid, where
// that of the others began; 0: nobody knows.
type TakeOver struct {
	To   messages.ServerID
	Zxid messages.Zxid
	Done func(error)
	// Inherited is for a server that never followed: it became a member after its ensemble had taken over at Zxid, and only records that.
	Inherited bool
}
