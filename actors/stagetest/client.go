package stagetest

import (
	"encoding/binary"
	"fmt"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Client is a client of a Server. It checks the guarantees that every client relies on: each request gets one reply, in order, and
// zxids never decrease. It sends no pings and does not reconnect. Its session expires after 30 seconds without a request.
type Client struct {
	s        *Server
	process  *process
	peer     *actortest.Peer
	split    jute.Splitter
	ready    bool
	rejected bool
	xid      int32
	waiting  []int32
	last     messages.Zxid
	got      []Reply
	wrong    error
	events   []string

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
	s.await(func() bool { c.receive(); return c.ready || c.rejected || c.Closed() })
	if !c.ready {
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
func (s *Server) Dial() *Client {
	if !s.running() {
		s.fail("cannot connect: the server is not running")
	}
	c := &Client{s: s, process: s.process, peer: s.net.Dial(), split: jute.Splitter{Limit: 1 << 30}}
	if c.peer == nil {
		s.fail("the server is not accepting connections")
	}
	r := jute.ConnectRequest{Timeout: 30_000, Password: make([]byte, messages.PasswordLength), HasReadOnly: true}
	c.peer.Send(framed(r.AppendWantingReasons(nil)))
	return c
}

func framed(body []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}

// Ask sends a request and does not wait for the reply.
func (c *Client) Ask(op messages.OpCode, body []byte) {
	c.xid++
	c.waiting = append(c.waiting, c.xid)
	c.peer.Send(framed(append(jute.AppendRequestHeader(nil, jute.RequestHeader{Xid: c.xid, Op: op}), body...)))
}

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
	if err := c.split.Feed(c.peer.Receive()); err != nil {
		c.fault("%v", err)
	}
	for frame, ok := c.split.Next(); ok; frame, ok = c.split.Next() {
		c.frame(frame)
	}
}

// Rejection returns the stage that rejected the request with the most recent reply, and its reason, or nil if no stage did. If a stage
// has closed the connection by rejecting the session or a reply, Rejection returns that rejection.
func (c *Client) Rejection() *messages.Rejection { return c.rejection }

func (c *Client) frame(frame []byte) {
	if d := jute.NewDecoder(frame); jute.DecodeReplyHeader(&d).Xid == jute.XidRejection {
		c.rejection = jute.DecodeRejection(d.Rest())
		return
	}
	if !c.ready && !c.rejected {
		r, err := jute.DecodeConnectResponse(frame)
		if err != nil {
			c.fault("%v", err)
		}
		c.ready, c.rejected = r.Timeout > 0, r.Timeout == 0
		return
	}
	d := jute.NewDecoder(frame)
	h := jute.DecodeReplyHeader(&d)
	switch {
	case h.Xid == messages.XidAuth:
		c.auth = &Reply{Xid: h.Xid, Err: h.Err}
		return
	case h.Xid == messages.XidWatchEvent:
		c.events = append(c.events, jute.DecodeWatcherEvent(&d).Path)
		return
	case h.Xid < 0:
		return
	case len(c.waiting) == 0 || c.waiting[0] != h.Xid:
		c.fault("received a reply to request %d, but the pending requests are %v", h.Xid, c.waiting)
		return
	case h.Zxid < c.last && h.Err != messages.ErrUnimplemented:
		c.fault("the reply to request %d has zxid %v, but an earlier reply had %v", h.Xid, h.Zxid, c.last)
	case h.Err != messages.ErrUnimplemented:
		c.last = h.Zxid
	}
	c.waiting = c.waiting[1:]
	reply := Reply{Xid: h.Xid, Zxid: h.Zxid, Err: h.Err, Body: d.Rest()}
	if h.Err != messages.ErrOK {
		reply.Rejection, reply.Body = jute.DecodeRejection(reply.Body), reply.Body[:0]
	}
	c.got, c.rejection = append(c.got, reply), reply.Rejection
}

func (c *Client) fault(format string, args ...any) {
	if c.wrong == nil {
		c.wrong = fmt.Errorf(format, args...)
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
		if r.Xid == c.xid {
			return r, true
		}
	}
	return Reply{}, false
}
