package modeltest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/client"
)

// ErrSessionLost reports that a server has refused to resume a session whose client has not asked to close it.
var ErrSessionLost = errors.New("the session has expired")

// Session is a recorded client with at most one connection. It implements the protocol itself, because the Go client chooses its servers,
// reconnects by itself and backs off after short connections. It sends no pings. It belongs to one goroutine.
//
// A method that returns an error has closed the connection.
type Session struct {
	jutetest.Session // its Zxid outlasts a connection, and a server that is behind it refuses the next one
	Name             string

	recorder         *Recorder
	timeout, maxWait time.Duration
	closing          bool // the client has sent closeSession

	conn net.Conn // nil while disconnected
	in   *bufio.Reader
}

// NewSession returns a disconnected client. timeout is the session timeout that it requests, and maxWait limits each wait for a server.
func (r *Recorder) NewSession(name string, timeout, maxWait time.Duration) *Session {
	return &Session{Session: jutetest.Session{AllowOlderZxid: true}, Name: name, recorder: r, timeout: timeout, maxWait: maxWait}
}

// Request returns the request with the given body.
func Request(op messages.OpCode, body client.Record) guarantees.Request {
	return guarantees.Request{Op: op, Body: body.Append(nil)}
}

// Create returns a request for a node that every client may read and change.
func Create(path string, data []byte, mode client.Mode) guarantees.Request {
	return Request(messages.OpCreate, client.CreateRecord(messages.OpCreate, client.NewCreate(path, data, mode)))
}

// Set returns a request that replaces any version of a node's data.
func Set(path string, data []byte) guarantees.Request {
	return Request(messages.OpSetData, &jute.SetDataRequest{Path: path, Data: data, Version: -1})
}

// Read returns a request of an operation that has a path and a watch flag, without a watch.
func Read(op messages.OpCode, path string) guarantees.Request {
	return Request(op, &jute.PathWatch{Path: []byte(path)})
}

// Connected reports whether the session has a connection.
func (s *Session) Connected() bool { return s.conn != nil }

// Pending returns the number of requests whose replies have not been received on the current connection.
func (s *Session) Pending() int { return len(s.Waiting) }

// Disconnect closes the connection, if there is one, without closing the session.
func (s *Session) Disconnect() {
	if conn := s.Detach(); conn != nil {
		_ = conn.Close()
	}
}

// Detach is like Disconnect, but leaves the connection open and returns it.
func (s *Session) Detach() (conn net.Conn) {
	conn = s.conn
	s.conn = nil
	s.Reset()
	return conn
}

// Connect opens or resumes the session on a new connection. If the session has been closed, it opens a new one.
func (s *Session) Connect(ctx context.Context, address string) error {
	s.Disconnect()
	dialing, cancel := context.WithTimeout(ctx, s.maxWait)
	defer cancel()
	conn, err := s.recorder.Dial(dialing, s.Name, address)
	if err != nil {
		return err
	}
	closing := s.closing
	err = s.Handshake(ctx, conn, address)
	if closing && errors.Is(err, ErrSessionLost) {
		return s.Connect(ctx, address)
	}
	return err
}

// Handshake opens or resumes the session on a connection from Recorder.Dial. After ErrSessionLost, the next call opens a new session.
func (s *Session) Handshake(ctx context.Context, conn net.Conn, address string) error {
	s.conn, s.in = conn, bufio.NewReader(conn)
	request := s.ConnectRequest(s.timeout)
	if err := s.write(jutetest.Frame(request.Append(nil))); err != nil {
		return err
	}
	frame, err := s.readFrame(ctx)
	if err != nil {
		return err
	}
	if err := s.DecodeHandshake(frame); err != nil {
		return s.check(err)
	}
	if s.Rejected {
		s.ID = 0
		s.closing = false
		return s.check(fmt.Errorf("resume %v at %.4f: %w", request.Session, s.recorder.Now().Seconds(), ErrSessionLost))
	}
	if login := s.recorder.ensemble.SASL(); login != nil {
		err = client.Prove(ctx, conn, address, login, s.maxWait)
	}
	return s.check(err)
}

// Send writes the requests in one piece.
func (s *Session) Send(requests ...guarantees.Request) error {
	var frames []byte
	for _, r := range requests {
		if r.Op == messages.OpAuth { // its reply can overtake others
			frames = append(frames, jutetest.Request(messages.XidAuth, r.Op, r.Body)...)
		} else {
			frames = append(frames, s.Request(r.Op, r.Body)...)
		}
		s.closing = s.closing || r.Op == messages.OpCloseSession
	}
	return s.write(frames)
}

// Receive returns the next reply. It skips watch events and the replies to addAuth.
func (s *Session) Receive(ctx context.Context) (r jutetest.Reply, err error) {
	for r.Xid <= 0 {
		frame, err := s.readFrame(ctx)
		if err != nil {
			return r, err
		}
		if r, err = s.Decode(frame); err != nil {
			return r, s.check(err)
		}
	}
	if r.Err == messages.ErrOK {
		s.recorder.Answered.Add(1)
	} else {
		s.recorder.Rejected.Add(1)
	}
	return r, nil
}

// Call sends the requests in one piece, and returns the replies to all pending requests.
func (s *Session) Call(ctx context.Context, requests ...guarantees.Request) (replies []jutetest.Reply, err error) {
	if err := s.Send(requests...); err != nil {
		return nil, err
	}
	for s.Pending() > 0 {
		r, err := s.Receive(ctx)
		if err != nil {
			return nil, err
		}
		replies = append(replies, r)
	}
	return replies, nil
}

// Do is like Call, but treats an error code as an error and returns only the last reply.
func (s *Session) Do(ctx context.Context, requests ...guarantees.Request) (last jutetest.Reply, err error) {
	replies, err := s.Call(ctx, requests...)
	for _, last = range replies {
		if last.Err != messages.ErrOK {
			return last, s.check(last.Err)
		}
	}
	return last, err
}

func (s *Session) write(frames []byte) error {
	if s.conn == nil {
		return s.check(net.ErrClosed)
	}
	s.conn.SetWriteDeadline(time.Now().Add(s.maxWait))
	_, err := s.conn.Write(frames)
	return s.check(err)
}

func (s *Session) readFrame(ctx context.Context) ([]byte, error) {
	conn := s.conn
	conn.SetReadDeadline(time.Now().Add(s.maxWait))
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	frame, err := jutetest.ReadFrame(s.in, jute.DefaultFrameLimit)
	return frame, s.check(err)
}

// check closes the connection after an error, and adds the client's name to the error.
func (s *Session) check(err error) error {
	if err == nil {
		return nil
	}
	s.Disconnect()
	return fmt.Errorf("%s: %w", s.Name, err)
}
