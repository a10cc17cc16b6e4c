package wire

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// ErrWrongAnswer indicates that a server violated the protocol or returned incorrect data.
var ErrWrongAnswer = errors.New("wrong answer")

// ErrRefusedSession indicates that the server refused the session, which is how it reports that a session has expired.
var ErrRefusedSession = errors.New("the server refused the session")

// AppendReconnectRequest appends the frame that resumes a session on a new connection. A server that has not yet seen the given zxid
// must refuse the connection. With the zero session, the frame requests a new one.
func AppendReconnectRequest(b []byte, timeoutMS int32, zxid int64, session ConnectResponse) []byte {
	b, start := jute.BeginFrame(b)
	r := jute.ConnectRequest{
		LastZxidSeen: messages.Zxid(zxid), Timeout: timeoutMS, Session: messages.SessionID(session.SessionID),
		Password: session.password[:], HasReadOnly: true,
	}
	if session.reasons {
		return jute.EndFrame(r.AppendWantingReasons(b), start)
	}
	return jute.EndFrame(r.Append(b), start)
}

// ConnectResponse holds the fields of the handshake reply that the generator needs.
type ConnectResponse struct {
	TimeoutMS int32
	SessionID int64
	password  [passwordBytes]byte
	reasons   bool // the next handshake requests the reasons of rejections
}

// WithReasons makes a new session request the reasons why stages reject its requests. A resumed session keeps its setting.
func (c ConnectResponse) WithReasons() ConnectResponse {
	c.reasons = c.reasons || c.SessionID == 0
	return c
}

// ParseConnectResponse decodes the handshake reply. A timeout of 0 means that the server refused the session.
func ParseConnectResponse(body []byte) (ConnectResponse, error) {
	const fixed = 4 + 4 + 8 + 4
	if len(body) < fixed {
		return ConnectResponse{}, fmt.Errorf("handshake reply has %d bytes, want at least %d", len(body), fixed)
	}
	if _, _, err := ParseReplyHeader(body); err != nil { // a rejection notice
		return ConnectResponse{}, err
	}
	c := ConnectResponse{TimeoutMS: int32(be.Uint32(body[4:])), SessionID: int64(be.Uint64(body[8:])), reasons: jute.GivesReasons(body)}
	if c.TimeoutMS <= 0 || c.SessionID == 0 {
		return c, fmt.Errorf("%w (timeout %d ms, session %#x)", ErrRefusedSession, c.TimeoutMS, c.SessionID)
	}
	copy(c.password[:], body[fixed:])
	return c, nil
}

// Greeting returns a fixed handshake reply, for servers that do not track sessions.
func Greeting() []byte {
	b := be.AppendUint32(nil, 4+4+8+4+passwordBytes+1)
	b = be.AppendUint32(b, 0)
	b = be.AppendUint32(b, 30_000)
	b = be.AppendUint64(b, 1)
	b = be.AppendUint32(b, passwordBytes)
	return append(b, make([]byte, passwordBytes+1)...)
}
