package stage

import "time"

// EarlyBatch is the batch size, in writes, at which the stages before the log forward a batch without waiting for their mailbox to
// drain. Otherwise, under load, all writes would travel as one batch. The stages would then be idle during the fsync, and the disk
// would be idle while the stages process the batch.
const EarlyBatch = 64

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
