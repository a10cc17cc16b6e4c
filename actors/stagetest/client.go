package stagetest

import (
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// Client is a client of a Server. It checks the guarantees that every client relies on: each request gets one reply, in order, and
// zxids never decrease. It sends no pings and does not reconnect. Its session expires after 30 seconds without a request.
type Client struct {
	s       *Server
	process *process
	peer    *actortest.Peer
	session jutetest.Session
	got     []Reply
	wrong   error
	events  []string

	rejection *messages.Rejection
	auth      *Reply // the reply to the last auth packet; nil while it is pending
}

// Reply is the reply to a request.
type Reply struct {
	Xid  int32
	Zxid messages.Zxid
	Err  messages.ErrCode
	Body []byte

	Rejection *messages.Rejection // the custom stage that rejected the request, and its reason; nil if no stage did
}

// Connect opens a session. The test ends if the server opens none; use Dial for a stage that rejects sessions.
func (s *Server) Connect() *Client {
	c := s.Dial()
	s.await(func() bool { c.receive(); return c.session.Answered() || c.Closed() })
	if !c.session.Granted {
		s.fail("the client did not get a session")
	}
	return c
}

// ConnectAs is like Connect for a client that has proved the identities, as if by SASL or a certificate. Stages see them as verified,
// unless their scheme is digest, and ACLs apply to them. The client has no other identity, not even that of its address.
func (s *Server) ConnectAs(ids ...messages.Identity) *Client {
	s.acceptor.identities = append([]messages.Identity{}, ids...)
	defer func() { s.acceptor.identities = nil }()
	return s.Connect()
}

// Dial requests a session and does not wait for the reply.
func (s *Server) Dial() *Client { return s.dial(jutetest.NewSessionRequest(30 * time.Second)) }

func (s *Server) dial(r jute.ConnectRequest) *Client {
	if !s.running() {
		s.fail("cannot connect: the server is not running")
	}
	c := &Client{s: s, process: s.process, peer: s.net.Dial()}
	if c.peer == nil {
		s.fail("the server is not accepting connections")
	}
	c.peer.Send(jutetest.Frame(r.AppendWantingReasons(nil)))
	return c
}

// Ask sends a request and does not wait for the reply.
func (c *Client) Ask(op messages.OpCode, body []byte) { c.peer.Send(c.session.Request(op, body)) }

// Take returns the replies that have arrived since the last call.
func (c *Client) Take() []Reply {
	c.receive()
	got := c.got
	c.got = nil
	return got
}

// Events returns the paths of the watch events that have arrived since the last call.
func (c *Client) Events() []string {
	c.receive()
	events := c.events
	c.events = nil
	return events
}

func (c *Client) receive() {
	replies, err := c.session.Feed(c.peer.Receive())
	if c.wrong == nil {
		c.wrong = err
	}
	for _, r := range replies {
		c.record(r)
	}
}

// Rejection returns the stage that rejected the request with the most recent reply, and its reason, or nil if no stage did. If a stage
// has closed the connection by rejecting the session or a reply, Rejection returns that rejection.
func (c *Client) Rejection() *messages.Rejection { return c.rejection }

func (c *Client) record(r jutetest.Reply) {
	switch {
	case r.Xid == jute.XidRejection:
		c.rejection = jute.DecodeRejection(r.Body)
	case r.Xid == messages.XidAuth:
		c.auth = &Reply{Xid: r.Xid, Err: r.Err}
	case r.Xid == messages.XidWatchEvent:
		c.events = append(c.events, r.Event.Path)
	case r.Xid >= 0:
		reply := Reply{Xid: r.Xid, Zxid: r.Zxid, Err: r.Err, Body: r.Body}
		if r.Err != messages.ErrOK {
			reply.Rejection = jute.DecodeRejection(r.Body)
			reply.Body = r.Body[:0]
		}
		c.got = append(c.got, reply)
		c.rejection = reply.Rejection
	}
}

// Closed reports whether the server has closed the connection.
func (c *Client) Closed() bool { return c.peer.Closed() || c.process.dead() }

// Hangup closes the connection but not the session.
func (c *Client) Hangup() { c.peer.Hangup() }

// Do sends a request, runs the server without advancing the clock, and returns the reply; ok is false if there is none yet.
func (c *Client) Do(op messages.OpCode, body []byte) (r Reply, ok bool) {
	c.Ask(op, body)
	c.s.Settle()
	for _, r := range c.Take() {
		if r.Xid == c.session.Xid {
			return r, true
		}
	}
	return Reply{}, false
}
