package client

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/troupekeeper/troupe/bench/wire"
)

var be = binary.BigEndian

// Client is a synchronous connection for the few calls outside the measured load: creating parent znodes, checking whether a server is
// up, and writing during a failover. Each call waits for its reply, unless it is queued.
type Client struct {
	conn    net.Conn
	xid     int32
	zxid    int64                // highest zxid seen; sent when the session is resumed
	session wire.ConnectResponse // zero until a session has been opened
	buf     []byte
	// answered is the xid of the last request whose reply was awaited, and queued holds the requests that have not been sent.
	answered int32
	queued   []byte
	// SessionTimeout is the session timeout to request. Zero means 30 seconds.
	SessionTimeout time.Duration
	// Diagnose makes the client probe a server that does not reply to the handshake, to find out whether it speaks another protocol. The
	// probe may take longer than the handshake itself.
	Diagnose bool
	// Access holds the TLS settings and credentials for each connection.
	Access Access
}

// sessionTimeoutMS is the default session timeout to request, in milliseconds.
const sessionTimeoutMS = 30_000

// Dial connects to a server and opens a session. The timeout applies separately to each step, such as connecting and the handshake.
func Dial(address string, timeout time.Duration) (*Client, error) {
	c := &Client{}
	if err := c.Dial(address, timeout); err != nil {
		return nil, err
	}
	return c, nil
}

// Dial connects to a server and opens a session or, if the client already has a session, resumes it. After an error the client has no
// connection.
func (c *Client) Dial(address string, timeout time.Duration) error {
	conn, err := net.DialTimeout("tcp", address, timeout)
	if err != nil {
		return wire.ExplainDial(fmt.Errorf("connect to %s: %w", address, err))
	}
	return c.attach(conn, address, timeout)
}

// attach opens or resumes the session on a new connection.
func (c *Client) attach(conn net.Conn, address string, timeout time.Duration) error {
	conn, err := c.Access.secure(conn, address, timeout)
	if err != nil {
		return err
	}
	c.conn, c.xid, c.answered, c.queued = conn, 0, 0, nil
	if err = c.greet(timeout); err == nil {
		err = c.Access.logIn(conn, address, timeout)
	}
	if err != nil {
		c.HangUp()
		return fmt.Errorf("open a session with %s: %w", address, err)
	}
	return nil
}

// IsOpen reports whether the client has a connection.
func (c *Client) IsOpen() bool { return c.conn != nil }

// HangUp closes the connection but not the session.
func (c *Client) HangUp() {
	_ = c.conn.Close()
	c.conn = nil
}

func (c *Client) greet(timeout time.Duration) error {
	if err := c.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	timeoutMS := cmp.Or(int32(c.SessionTimeout.Milliseconds()), sessionTimeoutMS)
	if _, err := c.conn.Write(wire.AppendReconnectRequest(nil, timeoutMS, c.zxid, c.session.WithReasons())); err != nil {
		return wire.ExplainGreeting(err)
	}
	body, err := c.greeting(timeout)
	if err != nil {
		return wire.ExplainGreeting(err)
	}
	session, err := wire.ParseConnectResponse(body)
	if err != nil {
		return err
	}
	if c.session.SessionID != 0 && session.SessionID != c.session.SessionID {
		return fmt.Errorf("requested session %#x, got %#x", c.session.SessionID, session.SessionID)
	}
	c.session = session
	return nil
}

// greeting reads the server's reply to the handshake. It returns an error if the first bytes do not look like a ZooKeeper reply.
func (c *Client) greeting(timeout time.Duration) ([]byte, error) {
	var first [64]byte
	began := time.Now()
	if c.Diagnose {
		if err := c.conn.SetReadDeadline(began.Add(min(timeout, wire.SilenceLimit))); err != nil {
			return nil, err
		}
	}
	n, err := io.ReadAtLeast(c.conn, first[:], 4)
	address := c.conn.RemoteAddr().String()
	if n == 0 && timeout > wire.SilenceLimit && c.Diagnose && errors.Is(err, os.ErrDeadlineExceeded) && !wire.SpeaksHTTP(address) {
		// The server does not speak HTTP, so assume that it is only slow and keep waiting.
		if err := c.conn.SetReadDeadline(began.Add(timeout)); err != nil {
			return nil, err
		}
		n, err = io.ReadAtLeast(c.conn, first[:], 4)
	}
	if c.Diagnose && n == 0 && errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, wire.ExplainSilence(wire.ErrNoAnswer, address)
	}
	if err != nil {
		return nil, err
	}
	if err := wire.CheckGreeting(first[:n]); err != nil {
		return nil, err
	}
	body := make([]byte, be.Uint32(first[:]))
	have := copy(body, first[4:n])
	if err := c.conn.SetReadDeadline(began.Add(timeout)); err != nil {
		return nil, err
	}
	_, err = io.ReadFull(c.conn, body[have:])
	return body, err
}

// frame reads one frame. The result is valid until the next call. Any length is accepted, because a cleanup must be able to list whatever
// a load has created. The buffer grows only as the bytes arrive.
func (c *Client) frame() (body []byte, err error) {
	var head [4]byte
	if _, err := io.ReadFull(c.conn, head[:]); err != nil {
		return nil, err
	}
	length := int32(be.Uint32(head[:]))
	if length < 0 {
		return nil, fmt.Errorf("invalid frame length %d", length)
	}
	buf := bytes.NewBuffer(c.buf[:0])
	_, err = io.CopyN(buf, c.conn, int64(length))
	c.buf = buf.Bytes()
	return c.buf, err
}

// Call sends one request and waits for its reply. No other request may be pending.
func (c *Client) Call(op wire.Op, timeout time.Duration, record func([]byte) []byte) (code int32, answer []byte, err error) {
	c.answered = c.xid // After an error, earlier requests are abandoned.
	c.Queue(op, record)
	return c.Receive(op, timeout)
}

// Queue adds a request to those that the next call of Receive sends together. The function record, if any, appends its body.
func (c *Client) Queue(op wire.Op, record func([]byte) []byte) {
	c.xid++
	b, start := wire.BeginFrame(c.queued, c.xid, op)
	if record != nil {
		b = record(b)
	}
	c.queued = wire.EndFrame(b, start)
}

// Receive sends the queued requests and waits for the reply to the oldest pending one, whose operation is op. A reply to any other request
// is a [wire.ErrWrongAnswer]. The answer is valid until the next call.
func (c *Client) Receive(op wire.Op, timeout time.Duration) (code int32, answer []byte, err error) {
	c.answered++
	if err := c.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return 0, nil, err
	}
	if len(c.queued) > 0 {
		_, err := c.conn.Write(c.queued)
		if c.queued = c.queued[:0]; err != nil {
			return 0, nil, fmt.Errorf("%s: %w", op, err)
		}
	}
	h := wire.ReplyHeader{Xid: wire.XidPing}
	for h.Xid == wire.XidPing { // this client never pings, so such a reply is the keep-alive of a limit
		body, err := c.frame()
		if err != nil {
			return 0, nil, fmt.Errorf("read the reply to %s: %w", op, err)
		}
		if h, answer, err = wire.ParseReplyHeader(body); err != nil {
			return 0, nil, fmt.Errorf("parse the reply to %s: %w", op, err)
		}
	}
	if h.Xid != c.answered {
		return 0, nil, fmt.Errorf("%w: reply to %s has xid %d, want %d", wire.ErrWrongAnswer, op, h.Xid, c.answered)
	}
	c.zxid = max(c.zxid, h.Zxid)
	return h.Code, answer, nil
}

// Close closes the session and the connection. It sends a close request, so that the server does not have to keep the session until it
// expires.
func (c *Client) Close() {
	_, _, _ = c.Call(wire.OpClose, time.Second, nil)
	_ = c.conn.Close()
}
