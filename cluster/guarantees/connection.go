package guarantees

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Connection records one client connection.
type Connection struct {
	history        *History
	client, server string
	out, in        jute.Splitter
	ignored        bool // the server is read-only, or the bytes could not be decoded

	// The handshake.
	sent, answered moment
	session        messages.SessionID
	password       string
	timeout        time.Duration // 0 unless the server granted the session
	resumes        bool          // the client asked for an existing session
	provesSessions bool          // see jute.ProvesSessions

	requests []*request
	pending  []*request
	events   []watchEvent
	pings    []ping
	pongs    int // how many of the pings are answered
}

type watchEvent struct {
	jute.WatcherEvent
	received moment
}

// Connection adds a connection. The names appear in reports, and the server's name must be the same for all connections to that server.
func (h *History) Connection(client, server string) *Connection {
	return &Connection{
		history: h, client: client, server: server, out: jute.Splitter{Limit: math.MaxInt32}, in: jute.Splitter{Limit: math.MaxInt32},
	}
}

// Sent records bytes that the client is about to write. They need not be complete frames.
func (c *Connection) Sent(b []byte) { c.feed(&c.out, b, c.sentFrame) }

// Received records bytes that the client has read. They need not be complete frames.
func (c *Connection) Received(b []byte) { c.feed(&c.in, b, c.receivedFrame) }

func (c *Connection) feed(s *jute.Splitter, b []byte, record func([]byte) error) {
	h := c.history
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stopped || c.ignored || len(b) == 0 {
		return
	}
	err := s.Feed(slices.Clone(b))
	for err == nil && !c.ignored {
		frame, ok := s.Next()
		if !ok {
			return
		}
		err = record(frame)
	}
	if err != nil {
		c.ignored = true
		h.violations = append(h.violations, Violation{Guarantee: "G2", Reason: fmt.Sprintf("%s at %s: %v", c.client, c.server, err)})
	}
}

func (c *Connection) sentFrame(frame []byte) error {
	h := c.history
	if !c.sent.happened() {
		r, err := jute.DecodeConnectRequest(frame)
		c.sent, c.session, c.password, c.resumes = h.now(), r.Session, string(r.Password), r.Session != 0
		h.connections = append(h.connections, c)
		return err
	}
	d := jute.NewDecoder(frame)
	header := jute.DecodeRequestHeader(&d)
	if header.Op == messages.OpPing {
		c.pings = append(c.pings, ping{sent: h.now()})
	}
	if header.Op == messages.OpPing || header.Op == messages.OpAuth {
		return nil // their replies may overtake others
	}
	r := &request{conn: c, xid: header.Xid, op: header.Op, sent: h.now()}
	c.pending = append(c.pending, r)
	if header.Op == messages.OpSASL {
		return nil // a login belongs to the connection: it has no place in the session's order, and its reply has no zxid
	}
	r.decode(&d)
	c.requests, h.requests = append(c.requests, r), append(h.requests, r)
	return nil
}

func (c *Connection) receivedFrame(frame []byte) error {
	if !c.answered.happened() {
		return c.handshake(frame)
	}
	d := jute.NewDecoder(frame)
	header := jute.DecodeReplyHeader(&d)
	switch {
	case header.Xid == messages.XidPing:
		c.pingAnswered()
	case header.Xid == messages.XidAuth:
		return nil
	case header.Xid == messages.XidWatchEvent:
		c.events = append(c.events, watchEvent{jute.DecodeWatcherEvent(&d), c.history.now()})
	case len(c.pending) == 0:
		return fmt.Errorf("received a reply to request %d, but no request is pending", header.Xid)
	case c.pending[0].xid != header.Xid:
		return fmt.Errorf("received a reply to request %d before the reply to request %d", header.Xid, c.pending[0].xid)
	default:
		r := c.pending[0]
		c.pending, r.answered = c.pending[1:], c.history.now()
		r.decodeReply(header, &d)
	}
	if err := d.Err(); err != nil {
		return fmt.Errorf("decode the reply to request %d: %w", header.Xid, err)
	}
	return nil
}

func (c *Connection) handshake(frame []byte) error {
	r, err := jute.DecodeConnectResponse(frame)
	if err != nil {
		return fmt.Errorf("decode the handshake: %w", err)
	}
	if c.ignored = r.ReadOnly; c.ignored {
		return nil
	}
	c.answered, c.provesSessions = c.history.now(), jute.ProvesSessions(frame)
	if r.Timeout > 0 {
		c.session, c.password, c.timeout = r.Session, string(r.Password), time.Duration(r.Timeout)*time.Millisecond
	}
	return nil
}

// refused reports whether the server answered the handshake with "session expired".
func (c *Connection) refused() bool { return c.answered.happened() && c.timeout == 0 }
