package jutetest

import (
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Session is the state of a client on one connection. It checks the guarantees that every client relies on: replies arrive in the order
// of the requests, and their zxids never decrease. The zero value has no session yet, and expects the response to a handshake.
type Session struct {
	// AllowOlderZxid turns off the check of zxids, for a client whose history a model checks.
	AllowOlderZxid bool

	// ID, Password and Timeout are from the response to the handshake, which sets either Granted or Rejected.
	ID                messages.SessionID
	Password          []byte
	Timeout           time.Duration
	Granted, Rejected bool

	Xid     int32                // of the last request
	Zxid    messages.Zxid        // the highest in a reply
	Waiting []jute.RequestHeader // the requests that have no reply yet, oldest first

	split jute.Splitter
}

// NewSessionRequest returns the handshake for a new session.
func NewSessionRequest(timeout time.Duration) jute.ConnectRequest {
	return new(Session).ConnectRequest(timeout)
}

// ConnectRequest returns the handshake that resumes the session on another connection, or opens a new session if ID is 0.
func (s *Session) ConnectRequest(timeout time.Duration) jute.ConnectRequest {
	r := jute.ConnectRequest{
		LastZxidSeen: s.Zxid, Timeout: int32(timeout.Milliseconds()), Session: s.ID, Password: s.Password, HasReadOnly: true,
	}
	if s.ID == 0 {
		r.Password = make([]byte, messages.PasswordLength)
	}
	return r
}

// Reset discards the state of the connection and keeps that of the session.
func (s *Session) Reset() {
	*s = Session{AllowOlderZxid: s.AllowOlderZxid, ID: s.ID, Password: s.Password, Timeout: s.Timeout, Xid: s.Xid, Zxid: s.Zxid}
}

// Answered reports whether the server has responded to the handshake.
func (s *Session) Answered() bool { return s.Granted || s.Rejected }

// Request returns the frame of a request with the next xid, and expects its reply.
func (s *Session) Request(op messages.OpCode, record []byte) []byte {
	s.Xid++
	if op != messages.OpPing { // the reply to a ping has a fixed xid
		s.Waiting = append(s.Waiting, jute.RequestHeader{Xid: s.Xid, Op: op})
	}
	return Request(s.Xid, op, record)
}

// Feed takes the next bytes from the server, and returns the replies that they complete. The response to the handshake only changes the
// session. After an error, the session is unusable.
func (s *Session) Feed(chunk []byte) (replies []Reply, err error) {
	s.split.Limit = MaxFrame
	if err := s.split.Feed(chunk); err != nil {
		return nil, err
	}
	for frame, ok := s.split.Next(); ok; frame, ok = s.split.Next() {
		if !s.Answered() && !isRejection(frame) {
			if err := s.DecodeHandshake(frame); err != nil {
				return replies, err
			}
			continue
		}
		r, err := s.Decode(frame)
		if err != nil {
			return replies, err
		}
		replies = append(replies, r)
	}
	return replies, nil
}

// isRejection reports whether a frame has the reason for closing the connection, which can precede the response to the handshake.
func isRejection(frame []byte) bool {
	d := jute.NewDecoder(frame)
	return d.Int() == jute.XidRejection
}

// DecodeHandshake takes the response to the handshake, without its length prefix.
func (s *Session) DecodeHandshake(frame []byte) error {
	r, err := jute.DecodeConnectResponse(frame)
	if err != nil {
		return fmt.Errorf("decode the response to the handshake: %w", err)
	}
	s.ID = r.Session
	s.Password = r.Password
	s.Timeout = time.Duration(r.Timeout) * time.Millisecond
	s.Granted = r.Timeout > 0
	s.Rejected = !s.Granted
	return nil
}

// Decode takes a later frame, without its length prefix. A frame with a negative xid may arrive at any time.
func (s *Session) Decode(frame []byte) (Reply, error) {
	r, err := DecodeReply(frame)
	if err != nil {
		return r, fmt.Errorf("decode a reply: %w", err)
	}
	if r.Xid < 0 {
		r.Op = fixedXids[r.Xid]
		return r, nil
	}
	if len(s.Waiting) == 0 || s.Waiting[0].Xid != r.Xid {
		return r, fmt.Errorf("received a reply to request %d, but the pending requests are %v", r.Xid, s.Waiting)
	}
	r.Op = s.Waiting[0].Op
	s.Waiting = s.Waiting[1:]
	if r.Err == messages.ErrUnimplemented || r.Op == messages.OpSASL { // these replies have no zxid
		return r, nil
	}
	if r.Zxid < s.Zxid && !s.AllowOlderZxid {
		return r, fmt.Errorf("the reply to request %d has zxid %v, but an earlier reply had %v", r.Xid, r.Zxid, s.Zxid)
	}
	if int64(r.Zxid) > 0 {
		s.Zxid = max(s.Zxid, r.Zxid)
	}
	return r, nil
}

var fixedXids = map[int32]messages.OpCode{
	messages.XidWatchEvent: messages.OpNotification,
	messages.XidPing:       messages.OpPing,
	messages.XidAuth:       messages.OpAuth,
}
