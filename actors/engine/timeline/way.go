package timeline

import (
	"github.com/troupekeeper/troupe/messages"
)

// Stage is a point in the pipeline that a write passes.
type Stage int

// The stages that record their batches, in the order in which a write passes them.
const (
	Validated Stage = iota // prep has turned it into a transaction; only on a leader or standalone server
	Proposed               // it was sent to this server's log
	Syncing                // the fsync that includes it has started
	Durable                // that fsync has finished
	Committed              // the commit processor knows that a quorum has it
	Applied                // it is applied to the tree
	stages
)

// Part is a phase of a write: the interval between two consecutive points.
type Part int

// The phases of a write, in order.
const (
	Prep    Part = iota // from reading the request until prep has validated it or, on a learner, until the proposal arrives
	Propose             // until the transaction is sent to the log
	Log                 // until its fsync starts; covers the write to the file and the previous fsync
	Fsync               // until that fsync has finished
	Commit              // until a quorum has it, and this server's commit processor knows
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
	Path    string // empty if the write has no path or it is unknown
	Time    int64  // when the transaction was created, in Unix milliseconds
	Whole   bool   // true if it spans from reading the request to the reply; otherwise only the recorded stages
	Total   int64
	Parts   [Parts]int64
}

// fill computes the phases between reading the request (received) and sending the reply (replied). Either may be 0 if unknown. A point
// that is unknown, or that was passed later than the following point, gets the time of the following point.
func (w *Way) fill(received int64, at [stages]int64, replied int64) {
	var points [Parts + 1]int64
	points[0], points[Parts] = received, replied
	for i, t := range at {
		if t != 0 {
			points[i+1] = max(t, received) // the note may be for an earlier, lost transaction of another leader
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
