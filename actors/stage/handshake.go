package stage

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// HandshakeKind is the decision about a connect request. A new global session needs none, because its transaction answers the client.
type HandshakeKind int32

// The kinds of answers.
const (
	Resume      HandshakeKind = iota // continue a global session, unless it has ended in the meantime
	ResumeLocal                      // continue a local session
	OpenLocal                        // grant a new local session
	Refuse                           // report that the session has expired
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
