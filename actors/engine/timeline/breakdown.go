package timeline

import (
	"github.com/troupekeeper/troupe/messages"
)

// Stage is a point in the pipeline that a write passes.
type Stage int

// The stages that record their batches, in the order in which a write passes them.
const (
	Validated Stage = iota // prep has turned the write into a transaction; only on a leader or standalone server
	Proposed               // the transaction was sent to this server's log
	Syncing                // the fsync that includes the transaction has started
	Durable                // that fsync has finished
	Committed              // the commit processor knows that a quorum has logged the transaction
	Applied                // the transaction is applied to the tree
	stages
)

// Part is a phase of a write: the interval between two consecutive points.
type Part int

// The phases of a write, in order.
const (
	Prep    Part = iota // from reading the request until prep has validated it or, on a learner, until the proposal arrives
	Propose             // until the transaction is sent to the log
	Log                 // until its fsync starts; includes writing to the file and waiting for the previous fsync
	Fsync               // until that fsync has finished
	Commit              // until this server's commit processor learns that a quorum has logged the transaction
	Apply               // until it is applied to the tree
	Reply               // until the reply is handed to the socket
	Parts
)

// String returns the name of the phase, as used in metrics and admin responses.
func (p Part) String() string {
	return [Parts]string{"prep", "propose", "log", "fsync", "commit", "apply", "reply"}[p]
}

// Way is the latency breakdown of a write. Durations are in microseconds.
type Way struct {
	Zxid    messages.Zxid
	Session messages.SessionID
	Op      messages.OpCode
	Path    string // empty if the write has no path or the path is unknown
	Time    int64  // when the transaction was created, in Unix milliseconds
	Whole   bool   // true if the breakdown spans from reading the request to replying; false if it covers only the recorded stages
	Total   int64
	Parts   [Parts]int64
	Xid     int32            // the client's number for the request
	Err     messages.ErrCode // if it is not ErrOK, the write has failed, and Zxid is 0
}

func (w Way) micros() int64 { return w.Total }

// fill computes the phases between the time the request was read (`received`) and the time the reply was sent (`replied`). Either time
// may be 0 if unknown. If the time of an intermediate point is unknown, or is later than the time of the next point, the time of the
// next point is used instead.
func (w *Way) fill(received int64, at [stages]int64, replied int64) {
	var points [Parts + 1]int64
	points[0], points[Parts] = received, replied
	for i, t := range at {
		if t != 0 {
			points[i+1] = max(t, received) // the note may belong to an earlier transaction of another leader that was never committed
		}
	}
	next := int64(0)
	for i := len(points) - 1; i >= 0; i-- {
		if points[i] == 0 || next != 0 && points[i] > next {
			points[i] = next
		}
		next = points[i]
	}
	before := next // the first point
	for i := range w.Parts {
		if points[i+1] != 0 {
			w.Parts[i] = max(points[i+1]-before, 0)
			before = max(points[i+1], before)
		}
	}
	w.Total = before - points[0]
	w.Whole = received != 0 && replied != 0
}
