package request

import (
	"github.com/troupekeeper/troupe/messages"
)

// A linearizable read sees every write that any server acknowledged before the read arrived. A server's own state may be stale. That is
// true even on a leader, because another leader may have been elected without its knowledge. Like a sync, a linearizable read therefore
// waits until a quorum has confirmed the leader, and until all transactions committed by then have been applied.

// needsConfirmation reports whether a request is a read that must wait for the leader to be confirmed. This is never needed on a
// standalone server.
func (p *Processor) needsConfirmation(r *messages.Request) bool {
	return p.ensemble && !p.readOnly && r.Op.IsRead()
}

// confirmLeader forwards a linearizable read and asks the leader to confirm its leadership. Later reads in the same batch share that
// confirmation, because they had already arrived when the confirmation was requested. Reads in a later batch need a new confirmation.
// The body of the read is not sent to the leader.
func (p *Processor) confirmLeader(r *messages.Request) {
	p.lastRequest++
	r.Ticket = p.lastRequest
	p.toCommit(r)
	op := r.Op
	if op.IsKeeper() {
		op = messages.OpGetChildren2 // the leader's stages would take a Keeper operation without its body for a malformed one
	}
	p.toPrep(&messages.Request{
		Conn: r.Conn, Session: r.Session, Ticket: r.Ticket, Xid: r.Xid, Op: op, Local: r.Local, Fresh: true,
	})
}
