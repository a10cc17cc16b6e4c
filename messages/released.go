package messages

// This file keeps deprecated names for programs outside this repository.

// Refusal is the outcome of a request that produces no transaction.
//
// Deprecated: use Completion.
type Refusal = Completion

// Refusals is a batch of outcomes.
//
// Deprecated: use Completions.
type Refusals = Completions

// Words is a batch of outcomes for the clients of one server.
//
// Deprecated: use RemoteCompletions.
type Words = RemoteCompletions

// SyncWish is a sync or a linearizable read on its way to the leader.
//
// Deprecated: use SyncRequest.
type SyncWish = SyncRequest

// SyncWishes is a batch of syncs and linearizable reads.
//
// Deprecated: use SyncRequests.
type SyncWishes = SyncRequests

// HandOver is a leader's last message in a leadership transfer.
//
// Deprecated: use TransferLeadership.
type HandOver = TransferLeadership

// Ticket is the id of a forwarded request.
//
// Deprecated: use RequestID.
type Ticket = RequestID

// SessionHome identifies the server that a session's client is connected to.
//
// Deprecated: use SessionOwnership.
type SessionHome = SessionOwnership

// Deprecated names of internal operations.
const (
	// OpTakeUp is a client's request to reattach its session.
	//
	// Deprecated: use OpReattach.
	OpTakeUp = OpReattach
	// OpRefused is a request that a custom stage has rejected.
	//
	// Deprecated: use OpRejected.
	OpRefused = OpRejected
)

// Deprecated names of slots.
const (
	// SlotGate is the commit processor.
	//
	// Deprecated: use SlotCommit.
	SlotGate = SlotCommit
	// SlotTracker is the session tracker.
	//
	// Deprecated: use SlotSessions.
	SlotTracker = SlotSessions
	// SlotFront is the request processor.
	//
	// Deprecated: use SlotRequest.
	SlotFront = SlotRequest
)

// BucketJoin puts a session into an expiry bucket.
//
// Deprecated: no server sends it. The session tracker manages its buckets itself.
type BucketJoin struct {
	Session SessionID
}

// BucketLeave takes a session out of its expiry bucket.
//
// Deprecated: no server sends it. The session tracker manages its buckets itself.
type BucketLeave struct {
	Session SessionID
}

// BucketDue notifies an expiry bucket that its deadline has been reached.
//
// Deprecated: no server sends it. The session tracker manages its buckets itself.
type BucketDue struct{}

// Durable reports that a server's log is durable up to Zxid.
//
// Deprecated: no server sends it. The sync stage sends an Ack to the leader or to the link to the leader instead.
type Durable struct {
	Zxid Zxid
}
