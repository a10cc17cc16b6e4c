package wire

import (
	"errors"
	"fmt"
)

// ErrWrongAnswer indicates that a server violated the protocol or returned incorrect data.
var ErrWrongAnswer = errors.New("wrong answer")

// ErrRefusedSession indicates that the server refused the session, which is how it reports that a session has expired.
var ErrRefusedSession = errors.New("the server refused the session")

// AppendConnectRequest appends the frame that requests a new session. The timeout is in milliseconds.
func AppendConnectRequest(b []byte, timeoutMS int32) []byte {
	return AppendReconnectRequest(b, timeoutMS, 0, ConnectResponse{})
}

// AppendReconnectRequest appends the frame that resumes a session on a new connection. A server that has not yet seen the given zxid
// must refuse the connection.
func AppendReconnectRequest(b []byte, timeoutMS int32, zxid int64, session ConnectResponse) []byte {
	start := len(b)
	b = append(b, 0, 0, 0, 0)
	b = be.AppendUint32(b, 0) // protocol version
	b = be.AppendUint64(b, uint64(zxid))
	b = be.AppendUint32(b, uint32(timeoutMS))
	b = be.AppendUint64(b, uint64(session.SessionID)) // 0 for a new session
	b = be.AppendUint32(b, passwordBytes)
	b = append(b, session.password[:]...)
	b = append(b, 0) // do not accept a read-only server
	return EndFrame(b, start)
}

// ConnectResponse holds the fields of the handshake reply that the generator needs.
type ConnectResponse struct {
	TimeoutMS int32
	SessionID int64
	password  [passwordBytes]byte
}

// ParseConnectResponse decodes the handshake reply. A timeout of 0 means that the server refused the session.
func ParseConnectResponse(body []byte) (ConnectResponse, error) {
	const fixed = 4 + 4 + 8 + 4
	if len(body) < fixed {
		return ConnectResponse{}, fmt.Errorf("handshake reply has %d bytes, want at least %d", len(body), fixed)
	}
	c := ConnectResponse{TimeoutMS: int32(be.Uint32(body[4:])), SessionID: int64(be.Uint64(body[8:]))}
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
