package stage

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The answer to a client's connect request passes through the pipeline as a request. The request processor decides the answer, the commit
// processor holds it back like a write, and the final stage sends it.
//
// A client that reconnects may still have requests on their way to the log: in this server's stages, on the link of another member, or in a
// custom stage of the leader. It must not be answered until each of them is either applied on this server or can never be committed.
// Otherwise it could miss a write of its own that takes effect later, and a lock recipe would leave a node behind. Three rules ensure this:
//
//   - The request processor drops further requests of an earlier connection, and the answer waits in the commit processor behind those
//     that have passed. On a standalone server that is all.
//   - When the leader validates the session, it makes this server the session's owner. From then on prep rejects the session's requests
//     from other members.
//   - The answer then waits for a sync, the barrier. Custom stages keep the order of a session, so the barrier reaches prep after the
//     change of owner and after any request that a stage holds. It completes once a quorum has confirmed the leader and this server has
//     applied all that was committed by then, and all proposals of the session.
//
// A refusal waits for the barrier too. A leader that has been replaced cannot know whether a session is alive, and the last writes of an
// expired session must not take effect after its client has moved on.
//
// A learner does not wait for the validation before it requests the barrier. It queues an Unchecked answer, and sends both requests as
// one messages.Reconnect. The leader validates the session, replicates the move, sends its verdict, and passes the barrier to prep
// itself. The verdict replaces the kind of the waiting answer before the barrier can complete. The rules above hold unchanged: the barrier
// still follows the change of owner, and the learner has still requested it after the client has connected. The leader's own clients, and
// learners whose leader lacks FeatureReconnects, take the two steps one after the other.
//
// If the leader fails before the barrier completes, it may have been replaced before it decided, and the next leader may not know of the
// move. The answer is then discarded, and the reconnect starts again with the validation (failover.Reconnects). So it does if a transfer
// interrupts the barrier, because the successor may have received the owners before the move.
//
// A waiting client sends nothing that would keep its session alive. Its connection is therefore closed after half the session timeout, and
// its next attempt renews the session.

// HandshakeKind is the decision about a connect request. A new global session needs none, because its transaction answers the client.
type HandshakeKind int32

// The kinds of answers.
const (
	Resume      HandshakeKind = iota // continue a global session, unless it has ended in the meantime
	ResumeLocal                      // continue a local session
	OpenLocal                        // grant a new local session
	Refuse                           // report that the session has expired
	Unchecked                        // becomes Resume or Refuse with the leader's verdict, and is never sent without it
)

// HandshakeAnswer is a pending answer to a connect request.
type HandshakeAnswer struct {
	Kind     HandshakeKind
	Timeout  int32  // milliseconds
	Password []byte // of a local session, or the one that the client has presented to the leader for a global session
}

// Request returns the request that carries the answer.
func (a HandshakeAnswer) Request(conn messages.ConnID, session messages.SessionID, id messages.RequestID) messages.Request {
	return messages.Request{
		Conn: conn, Session: session, Ticket: id, Op: messages.OpReattach,
		Body: jute.AppendInt(jute.AppendBuffer(jute.AppendInt(nil, a.Timeout), a.Password), int32(a.Kind)),
	}
}

// KindOf returns the kind of answer for the result of a global session's validation.
func KindOf(valid bool) HandshakeKind {
	if valid {
		return Resume
	}
	return Refuse
}

// HandshakeAnswerOf returns the answer that a request carries.
func HandshakeAnswerOf(r *messages.Request) HandshakeAnswer {
	d := jute.NewDecoder(r.Body)
	return HandshakeAnswer{Timeout: d.Int(), Password: d.Buffer(), Kind: HandshakeKind(d.Int())}
}

// Barrier returns the request to the leader that must complete before the answer in r is sent.
func Barrier(r *messages.Request) messages.Request {
	kind := HandshakeAnswerOf(r).Kind
	if kind == OpenLocal {
		return QuorumCheck(r) // a new session has no earlier requests
	}
	// Prep does not check the owner of a request that is marked as local, and a refused client must not become the owner.
	return messages.Request{
		Conn: r.Conn, Session: r.Session, Ticket: r.Ticket, Op: messages.OpSync, Local: kind != Resume, Body: []byte(barrierBody),
	}
}

// barrierBody is the body of a sync of the path "/", followed by a marker that ZooKeeper ignores.
const barrierBody = "\x00\x00\x00\x01/troupe:barrier"

// IsBarrier reports whether a request is the sync of a reconnect, which has to wait only for the proposals of its own session.
func IsBarrier(r *messages.Request) bool {
	return r.Op == messages.OpSync && string(r.Body) == barrierBody
}
