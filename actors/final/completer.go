package final

import (
	"cmp"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// completer answers the requests that have an outcome but no transaction.
type completer struct {
	*environment
	conns   *connTable
	replies *encoder
	reader  *reader

	outcomeLost func(r *messages.Request) // called for a connection that is closed for that reason (lost_outcome.go); may be nil

	onLeader func(*messages.Request) bool // see custom.NeededWrites
}

// complete answers a rejected write, or a sync, a linearizable read or a reattached session that has waited long enough.
func (cp *completer) complete(r *messages.Request, outcome *messages.Completion) {
	c := cp.conns.of(r)
	switch {
	case r.Op == messages.OpCreateSession && r.Conn == 0:
		cp.replies.send(messages.SlotRequest, &messages.UpgradeRefused{Session: r.Session})
	case r.Op == messages.OpCreateSession:
		if c != nil { // this message comes first, so that the connection is closed with its cause
			cp.replies.send(messages.SlotConn, &messages.CloseConn{
				Conn: c.id, Why: messages.EndRefused, Reason: "cannot open a session: " + outcome.Err.Error(), Rejection: outcome.Rejection,
			})
		}
		// The request processor has attached a session that will not exist. On SessionClosed it closes the connection, too.
		cp.replies.send(messages.SlotRequest, &messages.SessionClosed{Session: r.Session})
	}
	if c == nil {
		return
	}
	if outOfMemory, ok := stage.RejectedForMemory(outcome); ok {
		cp.metrics.WritesRejectedMemory.Inc()
		if r.Keeper || !cp.replies.isOwnClient(c) {
			outcome = &outOfMemory
		}
	}
	if outcome.Err == messages.ErrNotReadOnly && !cp.readOnly {
		cp.metrics.WritesRejectedDisk.Inc()
	}
	switch {
	case r.Op == messages.OpReattach:
		cp.answerHandshake(c, r, outcome.Err)
	case outcome.Err == messages.ErrOK: // a sync or a linearizable read
		cp.reader.answer(c, r)
	case outcome.Err == messages.ErrSessionMoved:
		cp.replies.closeAfter(c, messages.EndMoved) // no reply: the client is being served elsewhere
	case r.Op == messages.OpCreateSession:
		// The connection is already being closed.
	case r.Op == messages.OpMulti && (outcome.Rejection != nil || outcome.Err == messages.ErrQuotaExceeded):
		cp.replies.refuseMulti(c, r, outcome)
	case r.Op == messages.OpMulti && outcome.Results != nil: // an operation has failed as it would in ZooKeeper
		cp.metrics.Errors.Count(cmp.Or(outcome.Results...))
		cp.noteRefusal(r, outcome)
		start := cp.replies.ok(c, r)
		c.pending.Frames = cp.replies.library(c, r).AppendResults(c.pending.Frames, outcome.Results)
		cp.replies.end(c, r, start)
	default:
		cp.replies.reject(c, r, outcome.Err, outcome.Rejection)
		if r.Op == messages.OpCloseSession {
			cp.replies.closeAfter(c, messages.EndSessionEnded)
		} else if lacksKeeper(r, outcome.Err) {
			cp.replies.closeAfter(c, messages.EndProtocol)
		}
	}
}

// closeLocal closes a local session, which is not in the tree. c is nil if its connection is closed.
func (cp *completer) closeLocal(c *connState, r *messages.Request) {
	cp.metrics.SessionsEnded[messages.EndClosed].Inc()
	cp.metrics.Notify(engine.ClientEvent{Kind: engine.SessionEnded, Session: r.Session, Conn: r.Conn, Reason: messages.EndClosed})
	if c != nil {
		cp.replies.fail(c, r, messages.ErrOK)
		cp.replies.closeAfter(c, messages.EndClosed)
	}
	cp.replies.after = cp.replies.after.To(messages.SlotRequest, &messages.SessionClosed{Session: r.Session})
}
