package stage

// EarlyBatch is how many writes the stages before the log pass on without waiting for their mailbox to be empty. Otherwise all writes of
// busy clients travel as one batch, and the stages are idle during its fsync, and the disk while they work.
const EarlyBatch = 64

// ReportLocalSessions asks the request processor to report all local sessions to their tracker.
type ReportLocalSessions struct{}

// RollLog asks for a new log segment: a snapshot begins, and what it covers can be purged then.
type RollLog struct{}

// Resubmit asks the commit processor to send the requests that wait for an outcome to the new leader's prep. It answers with
// Resubmitted to the request processor.
type Resubmit struct{}

// Resubmitted tells the request processor that the waiting requests are on their way to the new leader.
type Resubmitted struct{}

// Delivered tells the request processor how many of its requests have reached the final stage. Final sends it only where
// ThrottleOptions limit them.
type Delivered struct{ Requests int }
