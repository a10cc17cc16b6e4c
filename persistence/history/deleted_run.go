package history

import (
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

const (
	// maxDeleteGapMs is the longest pause, in milliseconds, between two deletes that belong to the deletion of one subtree. A client
	// deletes a subtree node by node, children first, while other clients may keep working.
	maxDeleteGapMs = 60_000
	// commandGapMs is the shortest pause that suggests that a person has entered another command.
	commandGapMs = 1000
	// batchUnit divides the default batch sizes of the deleteall of troupe cli (100) and of zkCli (1,000).
	batchUnit = 100
)

// run is the sequence of deletes below a path that one session has probably sent for one command.
//
// The log does not mark commands, and a recursive delete that is split would be restored only in part. A run therefore ends only at
// another write of the session in the subtree, after maxDeleteGapMs, or where no recursive delete of a known client could continue.
// Those of Curator, Kazoo and the console consist of single deletes, and can pause anywhere to retry, while other threads of the session
// write elsewhere. Those of troupe cli and zkCli consist of equal batches and a last one that ends with the top. After a conflict or a lost
// reply, troupe cli sends a batch again as single deletes, and continues without a pause.
//
// Two commands remain one run if both use only single deletes, if less than commandGapMs or a leader change separates them, or if the last
// batch of the first looks like a full one.
type run struct {
	session         messages.SessionID
	first, last     messages.Zxid
	firstMs, timeMs int64  // of the first and the last delete
	path            string // of the last delete
	deletes         int
	request         deleteRequest

	doubt    boundary // the longest pause in the run, if another command may have started there
	previous boundary // the start of the run, if it ended another one before maxDeleteGapMs
}

// boundary is a point between two deletes of a session.
type boundary struct {
	path    string // of the delete before it; "" if there is no such point
	deletes int    // in the run before it
	pauseMs int64
	at      messages.Zxid // the state that a user gets by deciding the other way
}

// deleteRequest describes a transaction that deletes nodes.
type deleteRequest struct {
	xid   int32
	batch int  // the number of operations in a multi; 0 for a single delete
	final bool // a command can have ended with it
}

// requestOf describes t, which follows the request before in its run.
func requestOf(t *txn, before deleteRequest) deleteRequest {
	multi, ok := t.Body.(*messages.MultiTxn)
	if !ok {
		return deleteRequest{xid: t.Xid, final: true}
	}
	q := deleteRequest{xid: t.Xid, batch: len(multi.Ops)}
	top, ok := multi.Ops[q.batch-1].Body.(*messages.DeleteTxn)
	q.final = ok && q.batch%batchUnit != 0 && q.batch != before.batch
	for i := 0; q.final && i < q.batch; i++ {
		d, ok := multi.Ops[i].Body.(*messages.DeleteTxn)
		q.final = ok && messages.HasPathPrefix(d.Path, top.Path)
	}
	return q
}

// add returns the run that has the delete of path by t: r, or a new one. r may be nil.
func (r *run) add(t *txn, path string) *run {
	if r == nil || t.Seen-r.timeMs > maxDeleteGapMs {
		r = &run{session: t.Session, first: t.Zxid, firstMs: t.Seen}
	} else if t.Zxid != r.last {
		_, batched := t.Body.(*messages.MultiTxn)
		pause := t.Seen - r.timeMs
		// A batched command first lists its nodes, which uses up xids.
		restarts := r.request.final && ((batched && t.Xid != r.request.xid+1) || (!batched && r.request.batch > 0))
		switch {
		case restarts && pause >= commandGapMs && t.Zxid.Epoch() == r.last.Epoch():
			r = &run{session: t.Session, first: t.Zxid, firstMs: t.Seen, previous: boundary{r.path, r.deletes, pause, r.first - 1}}
		case (restarts || pause >= commandGapMs) && pause >= r.doubt.pauseMs:
			r.doubt = boundary{r.path, r.deletes, pause, t.Zxid - 1}
		}
	}
	if t.Zxid != r.last {
		r.request = requestOf(t, r.request)
	}
	r.deletes++
	r.last = t.Zxid
	r.timeMs = t.Seen
	r.path = strings.Clone(path)
	return r
}

// notes describes the deletes that may have been attributed to the wrong command.
func (r *run) notes() (notes []string) {
	if b := r.doubt; b.path != "" {
		notes = append(notes, fmt.Sprintf("The deletes up to that of %s are included (%d of %d), but may have been a separate command: "+
			"the session continued %.1f s later. To leave them out, run undelete with --at %v.",
			b.path, b.deletes, r.deletes, float64(b.pauseMs)/1000, b.at))
	}
	if b := r.previous; b.path != "" {
		notes = append(notes, fmt.Sprintf("The deletes up to that of %s are not included, because they look like a separate command, %.1f s "+
			"earlier. To include them, run undelete with --at %v.", b.path, float64(b.pauseMs)/1000, b.at))
	}
	return notes
}
