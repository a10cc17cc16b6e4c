package guarantees

import (
	"errors"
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
	givesReasons   bool          // see jute.GivesReasons

	identities []messages.Identity
	logins     []moment // when the client requested each identity
	keeper     bool     // the client has sent one of Keeper's operations

	requests []*request
	pending  []*request
	events   []watchEvent
	pings    []ping
	pongs    int // how many of the pings are answered
	auths    int // how many addAuth requests are unanswered
}

// String returns the names of the client and the server.
func (c *Connection) String() string { return c.client + " at " + c.server }

// Connection adds a connection. The names appear in reports, and the server's name must be the same for all connections to that server.
func (h *History) Connection(client, server string) *Connection {
	return &Connection{
		history: h, client: client, server: server, out: jute.Splitter{Limit: math.MaxInt32}, in: jute.Splitter{Limit: math.MaxInt32},
	}
}

// Identify records identities that the connection has for all further requests, from a certificate or a SASL login. The history itself
// records those of addAuth.
func (c *Connection) Identify(ids ...messages.Identity) {
	c.history.mu.Lock()
	defer c.history.mu.Unlock()
	c.identify(ids)
}

func (c *Connection) identify(ids []messages.Identity) {
	for _, id := range ids {
		if !slices.Contains(c.identities, id) {
			c.identities, c.logins = append(c.identities, id), append(c.logins, c.history.now())
		}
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
		h.violate("G7", "%v: %v", c, err)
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
	switch header.Op { // the replies to both may overtake others
	case messages.OpPing:
		c.pings = append(c.pings, ping{sent: h.now()})
		return nil
	case messages.OpAuth:
		login := jute.DecodeAuthPacket(&d)
		c.identify(h.settings.Authenticate(login.Scheme, login.Auth))
		c.auths++
		return nil
	}
	r := &request{conn: c, index: len(c.requests), xid: header.Xid, op: header.Op, body: d.Rest(), identities: c.identities, sent: h.now()}
	c.pending = append(c.pending, r)
	if header.Op == messages.OpSASL {
		return nil // a login belongs to the connection: it has no place in the session's order, and its reply has no zxid
	}
	c.keeper = c.keeper || r.needsKeeper()
	r.keeper = c.keeper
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
	case header.Xid == messages.XidPing && c.pongs < len(c.pings):
		c.pings[c.pongs].answered = c.history.now()
		c.pongs++
	case header.Xid == messages.XidPing && c.history.options.KeepAlives, header.Xid == jute.XidRejection && c.givesReasons:
	case header.Xid == messages.XidPing:
		return errors.New("received a ping reply, but no ping is pending")
	case header.Xid == messages.XidAuth && c.auths > 0:
		c.auths--
	case header.Xid == messages.XidWatchEvent:
		c.events = append(c.events, watchEvent{jute.DecodeWatcherEvent(&d), header.Zxid, c.history.now()})
	case len(c.pending) == 0:
		return fmt.Errorf("received a reply to request %d, but no request is pending", header.Xid)
	case c.pending[0].xid != header.Xid:
		return fmt.Errorf("received a reply to request %d before the reply to request %d", header.Xid, c.pending[0].xid)
	default:
		c.pending[0].recordReply(header, d.Rest())
		c.pending = c.pending[1:]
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
	c.answered, c.provesSessions, c.givesReasons = c.history.now(), jute.ProvesSessions(frame), jute.GivesReasons(frame)
	if r.Timeout > 0 {
		c.session, c.password, c.timeout = r.Session, string(r.Password), time.Duration(r.Timeout)*time.Millisecond
	}
	return nil
}

// refused reports whether the server answered the handshake with "session expired".
func (c *Connection) refused() bool { return c.answered.happened() && c.timeout == 0 }
