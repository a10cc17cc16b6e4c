package final

import (
	"github.com/troupekeeper/troupe/messages"
)

// The code that serves one client can panic on that client's request or identities, for example in an application's authentication
// provider. Such a panic costs only that request or connection. If the stage failed instead, a client that retries would disconnect all
// other clients again and again, until the process exits.
//
// A panic while a transaction is applied is not contained, because the state of the tree is then unknown.

// replyMark is the end of the complete output in a connection's pending output.
type replyMark struct {
	frames, pieces int
	replies        int32
}

func markOf(c *connState) replyMark {
	return replyMark{len(c.pending.Frames), len(c.pending.Pieces), c.pending.Replies}
}

// truncate drops an incomplete reply.
func (m replyMark) truncate(c *connState) {
	o := &c.pending
	o.Frames, o.Pieces, o.Replies = o.Frames[:m.frames], o.Pieces[:m.pieces], m.replies
}

// failOnPanic is deferred by a read. It replaces the reply by a system error. Clients ignore the result of setWatches and would not notice
// that they lack watches, so that request closes the connection instead.
func (enc *encoder) failOnPanic(c *connState, r *messages.Request, mark replyMark) {
	if enc.panicked == nil {
		return
	}
	reason := recover()
	if reason == nil {
		return
	}
	passCancellation(reason)
	enc.panicked(r, reason)
	mark.truncate(c)
	if r.Op.Base() == messages.OpSetWatches {
		enc.closeAfter(c, messages.EndServerError)
		return
	}
	enc.fail(c, r, messages.ErrSystemError)
}

// closeOnPanic is deferred by code that reports a committed transaction to a client, in a reply or a watch event. An error code would be
// wrong, because the transaction has taken effect, so it closes the connection.
func (enc *encoder) closeOnPanic(c *connState, r *messages.Request, mark replyMark) {
	if enc.panicked == nil {
		return
	}
	if reason := recover(); reason != nil {
		enc.panicked(r, reason)
		mark.truncate(c)
		enc.closeAfter(c, messages.EndServerError)
	}
}

// rejectOnPanic is deferred while the error of a rejected write is reconstructed. Prep gives such a write the same error.
func (cp *completer) rejectOnPanic(r *messages.Request, outcome **messages.Completion) {
	if cp.panicked == nil {
		return
	}
	if reason := recover(); reason != nil {
		cp.panicked(r, reason)
		*outcome = &messages.Completion{Ticket: r.Ticket, Err: messages.ErrSystemError}
	}
}

// watchEvent stands for the request in the report of a panic on a watch event.
var watchEvent = messages.Request{Op: messages.OpNotification}

// ignorePanic is deferred by a check that precedes a read. The read runs the same code, and fails.
func (sc *scheduler) ignorePanic() {
	if sc.panicked != nil {
		passCancellation(recover())
	}
}

// passCancellation continues to unwind a canceled long read.
func passCancellation(reason any) {
	if reason == (readCanceled{}) {
		panic(reason)
	}
}
