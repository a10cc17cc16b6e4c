package modeltest

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// ErrSessionLost reports that a server has refused to resume a session whose client has not asked to close it.
var ErrSessionLost = errors.New("the session has expired")

// Session is a recorded client with at most one connection. It implements the protocol itself, because the Go client chooses its servers,
// reconnects by itself and backs off after short connections. It sends no pings. It belongs to one goroutine.
//
// A method that returns an error has closed the connection.
type Session struct {
	Name string
	ID   messages.SessionID // 0 until a server has granted a session
	Zxid messages.Zxid      // the highest in a reply; a server that is behind it refuses the next connection

	recorder         *Recorder
	timeout, maxWait time.Duration
	password         []byte
	closing          bool // the client has sent closeSession
	xid              int32

	conn    net.Conn // nil while disconnected
	in      *bufio.Reader
	pending int
}

// Reply is the reply to a request.
type Reply struct {
	jute.ReplyHeader
	Body jute.Decoder
}

// NewSession returns a disconnected client. timeout is the session timeout that it requests, and maxWait limits each wait for a server.
func (r *Recorder) NewSession(name string, timeout, maxWait time.Duration) *Session {
	return &Session{Name: name, recorder: r, timeout: timeout, maxWait: maxWait}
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
func (s *Session) Pending() int { return s.pending }

// Disconnect closes the connection, if there is one, without closing the session.
func (s *Session) Disconnect() {
	if conn := s.Detach(); conn != nil {
		_ = conn.Close()
	}
}

// Detach is like Disconnect, but leaves the connection open and returns it.
func (s *Session) Detach() (conn net.Conn) {
	conn, s.conn, s.pending = s.conn, nil, 0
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
	if s.ID == 0 {
		s.password = make([]byte, messages.PasswordLength)
	}
	request := jute.ConnectRequest{
		LastZxidSeen: s.Zxid, Timeout: int32(s.timeout.Milliseconds()), Session: s.ID, Password: s.password, HasReadOnly: true,
	}
	frame, start := jute.BeginFrame(nil)
	if err := s.write(jute.EndFrame(request.Append(frame), start)); err != nil {
		return err
	}
	frame, err := s.readFrame(ctx)
	if err != nil {
		return err
	}
	response, err := jute.DecodeConnectResponse(frame)
	if err == nil && response.Timeout <= 0 {
		err = fmt.Errorf("resume %v at %.4f: %w", s.ID, s.recorder.Now().Seconds(), ErrSessionLost)
		s.ID, s.closing = 0, false
	}
	if err != nil {
		return s.check(err)
	}
	s.ID, s.password = response.Session, response.Password
	if login := s.recorder.ensemble.SASL(); login != nil {
		err = client.Prove(ctx, conn, address, login, s.maxWait)
	}
	return s.check(err)
}

// Send writes the requests in one piece.
func (s *Session) Send(requests ...guarantees.Request) error {
	var frames []byte
	for _, r := range requests {
		header := jute.RequestHeader{Xid: messages.XidAuth, Op: r.Op}
		if r.Op != messages.OpAuth { // its reply can overtake others
			s.xid++
			s.pending++
			header.Xid = s.xid
		}
		s.closing = s.closing || r.Op == messages.OpCloseSession
		frame, start := jute.BeginFrame(frames)
		frames = jute.EndFrame(append(jute.AppendRequestHeader(frame, header), r.Body...), start)
	}
	return s.write(frames)
}

// Receive returns the next reply. It skips watch events and the replies to addAuth.
func (s *Session) Receive(ctx context.Context) (r Reply, err error) {
	for r.Xid <= 0 {
		frame, err := s.readFrame(ctx)
		if err != nil {
			return r, err
		}
		r.Body = jute.NewDecoder(frame)
		r.ReplyHeader = jute.DecodeReplyHeader(&r.Body)
	}
	s.pending--
	if int64(r.Zxid) > 0 {
		s.Zxid = max(s.Zxid, r.Zxid)
	}
	if r.Err == messages.ErrOK {
		s.recorder.Answered.Add(1)
	} else {
		s.recorder.Rejected.Add(1)
	}
	return r, nil
}

// Call sends the requests in one piece, and returns the replies to all pending requests.
func (s *Session) Call(ctx context.Context, requests ...guarantees.Request) (replies []Reply, err error) {
	if err := s.Send(requests...); err != nil {
		return nil, err
	}
	for s.pending > 0 {
		r, err := s.Receive(ctx)
		if err != nil {
			return nil, err
		}
		replies = append(replies, r)
	}
	return replies, nil
}

// Do is like Call, but treats an error code as an error and returns only the last reply.
func (s *Session) Do(ctx context.Context, requests ...guarantees.Request) (last Reply, err error) {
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
	var length uint32
	if err := binary.Read(s.in, binary.BigEndian, &length); err != nil {
		return nil, s.check(err)
	}
	if length > jute.DefaultFrameLimit {
		return nil, s.check(fmt.Errorf("read a frame of %d bytes: %w", length, jute.ErrFrameLength))
	}
	frame := make([]byte, length)
	_, err := io.ReadFull(s.in, frame)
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
