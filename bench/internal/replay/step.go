//go:build unix

package replay

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// A mark is the completion of a step in each copy. It is separate from the step, so that a dependency does not keep the step in memory.
type mark struct {
	index   int64
	session int // noSession for a mark that stands for all writes up to a point
	copies  []outcome
}

const noSession = -1

type outcome struct {
	done      chan struct{}
	zxid      messages.Zxid // valid after done is closed
	succeeded bool          // likewise
}

// A step is one request of a session. It is immutable once it has been emitted, and is shared by all copies.
type step struct {
	*mark
	action
	at       int64  // when it is due, in microseconds of the recording
	label    string // the recorded session; empty for the replay's own requests
	timeout  int32  // of the session, in milliseconds
	measured bool   // the request is in the recording
	weight   int

	after     []*mark   // must be complete before the step is sent
	conflicts [][]*mark // likewise, unless they belong to the same session; the session's server must also have applied them
	events    []event   // must have arrived before the reply
	prefix    *mark     // for a write: this and all earlier writes are complete
}

// An action is an operation with its expected result.
type action struct {
	code    messages.OpCode
	op      *Op
	place   place
	version int32
	seed    uint32 // selects the data that is written or expected
	parts   []action
	watches [5][]place // in the order of a setWatches2 request

	origin   *mark // the earlier step that creates the node which this action changes; nil for the root and within one multi
	creates  *node // the sequential node whose name the reply provides
	stat     *Stat
	children []*node
	count    int64 // negative if it is not compared
}

type event struct {
	kind  messages.EventType
	place place
	cause *mark
}

// A draft is a step that is being planned.
type draft struct {
	*step
	owner   *session
	locks   []lock
	changes []event
	undo    []func()
	barrier bool // the result depends on writes to any path
}

// revert takes the draft's changes out of the model.
func (d *draft) revert() {
	for _, undo := range slices.Backward(d.undo) {
		undo()
	}
	d.undo, d.changes = nil, nil
}
