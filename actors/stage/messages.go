package stage

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// EarlyBatch is the batch size, in writes, at which the stages before the log forward a batch without waiting for their mailbox to
// drain. Otherwise, under load, all writes would travel as one batch. The stages would then be idle during the fsync, and the disk
// would be idle while the stages process the batch.
const EarlyBatch = 64

// MemberRequests carries a learner's requests to a leader's custom stages: learner handler → leader → commit → final → To.
//
// A learner can answer a write before the leader has applied it, and a paired follower even before the leader has committed it. The
// follower's Ack precedes the client's next request on the link, so this path lets a stage see the request only after that write. Prep
// needs no such detour, because it knows its own proposals.
type MemberRequests struct {
	Requests *messages.Requests
	To       *actor.PID // Links.Writes of the term that has received them, so that they cannot reach the prep of a later one
}

// ReportLocalSessions asks the request processor to report all local sessions to their tracker.
type ReportLocalSessions struct{}

// RollLog requests a new log segment when a snapshot starts, so that the segments covered by the snapshot can be purged later.
type RollLog struct{}

// ProbeDisk asks the sync stage for an fsync if it has done none for the time Idle. An idle server would otherwise not notice a hung disk.
type ProbeDisk struct{ Idle time.Duration }

// Resubmit asks the commit processor to send all requests that are waiting for an outcome to the new leader's prep. The commit
// processor then sends Resubmitted to the request processor.
type Resubmit struct{}

// Resubmitted notifies the request processor that the waiting requests have been sent to the new leader.
type Resubmitted struct{}

// Delivered reports to the request processor how many of its requests have reached the final stage. The final stage sends it only if
// ThrottleOptions sets a limit.
type Delivered struct{ Requests int }
