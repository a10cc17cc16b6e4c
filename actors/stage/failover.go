package stage

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// QueryTail asks the sync stage to make the log durable, and to send Tail to the address in the To field.
type QueryTail struct{ To *actor.PID }

// TruncateTail asks the sync stage to remove the transactions after a zxid that the tree has not passed, and then to send Tail.
type TruncateTail struct {
	After messages.Zxid
	To    *actor.PID
}

// Tail holds the transactions that are in the log but not in the tree. If Err is not nil, the pipeline cannot continue under a new leader.
type Tail struct {
	Items []messages.Proposal
	Err   error
}

// SessionsMoved notifies the request processor that clients have reattached these sessions at other members. If All is true, any session
// may have moved. The affected connections are closed at the next CatchUp, because a new leader would accept their outdated writes.
type SessionsMoved struct {
	Sessions []messages.SessionID
	All      bool
}

// CatchUp applies the part of a new leader's history that the tree lacks, and settles the waiting requests. It precedes Relink.
//
//  1. The request processor detaches the connections of sessions that have moved.
//  2. The commit processor answers each request that has become one of these transactions. No other request that was sent to an earlier
//     leader can ever be committed, so the rest will be resubmitted.
//  3. The final stage applies the transactions and sends Quiet to the address in the To field.
type CatchUp struct {
	Items []messages.Proposal
	To    *actor.PID
	// Transferred means that the old leader has finished all its work and has given the successor the owner of each session.
	Transferred bool
	// SameLeader means that only the link to the leader is new. Writes that were sent on the old link may still be committed.
	SameLeader bool
}
