package sim

import (
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// sceneConn is a client connection that does nothing by itself: it neither pings nor reconnects.
type sceneConn struct {
	e        *scene
	s        *server
	host     string
	t        engine.Transport
	split    jute.Splitter
	session  messages.SessionID
	password []byte
	timeout  time.Duration // as granted
	record   *guarantees.Connection
	seen     messages.Zxid // the lastZxidSeen of a connection that continues this one
	newest   messages.Zxid // the highest zxid in a reply
	xid      int32
	pending  []*sceneCall
	unsent   []byte // that the network has not accepted yet
	writing  bool   // a WriteRest is in progress
	events   int
	ready    bool
	closed   bool

	onGranted func(*sceneConn) // may be nil
}

// sceneCall is a request and, once answered is true, its reply.
type sceneCall struct {
	conn     *sceneConn
	answered bool
	code     messages.ErrCode
	body     []byte
	zxid     messages.Zxid
	events   int // that have arrived before the reply
}

// dial starts to connect to a server. The connection continues the session of former, unless that is nil.
func (e *scene) dial(s *server, timeout time.Duration, former *sceneConn) *sceneConn {
	e.conns++
	c := &sceneConn{e: e, s: s, host: fmt.Sprint("client", e.conns), split: jute.Splitter{Limit: 1 << 20}, xid: int32(1000 * e.conns)}
	c.record = e.witnessed.Connection(c.host, s.name)
	r := jute.ConnectRequest{Timeout: int32(timeout.Milliseconds()), Password: make([]byte, messages.PasswordLength), HasReadOnly: true}
	if former != nil {
		r.Session, r.Password, r.LastZxidSeen = former.session, former.password, former.seen
	}
	e.net.Host(c.host).Dial(s.address(clientPort), time.Second, func(t engine.Transport, err error) {
		if err != nil {
			c.closed = true
			return
		}
		c.t = t
		t.Start(c.received)
		c.write(r.AppendWantingReasons(nil))
	})
	return c
}

// open returns a connection with a new session.
func (e *scene) open(s *server) *sceneConn {
	e.t.Helper()
	return e.dial(s, sceneTimeout, nil).granted()
}

// moveTo continues the session at another server, and leaves this connection open.
func (c *sceneConn) moveTo(s *server) *sceneConn {
	c.e.t.Helper()
	return c.e.dial(s, sceneTimeout, c).granted()
}

// granted waits for the session.
func (c *sceneConn) granted() *sceneConn {
	c.e.t.Helper()
	c.e.until(c.s.name+" responds to a new connection", func() bool { return c.ready || c.closed })
	if c.closed || c.session == 0 {
		c.e.t.Fatalf("%s has refused a session", c.s.name)
	}
	return c
}

func (c *sceneConn) write(body []byte) {
	frame := frameOf(body)
	c.record.Sent(frame)
	c.unsent = append(c.unsent, frame...)
	c.flush()
}

// flush ignores errors, because the connection's end is also reported to received.
func (c *sceneConn) flush() {
	if c.writing || len(c.unsent) == 0 {
		return
	}
	out := c.unsent
	c.unsent = nil
	if n, err := c.t.TryWrite(out); err == nil && n < len(out) {
		c.writing = true
		c.t.WriteRest(out[n:], func(error) {
			c.writing = false
			c.flush()
		})
	}
}

func (c *sceneConn) received(chunk []byte, _ error) {
	c.record.Received(chunk)
	if len(chunk) == 0 || c.split.Feed(chunk) != nil {
		c.closed = true
		c.t.Close()
		return
	}
	for frame, ok := c.split.Next(); ok; frame, ok = c.split.Next() {
		if !c.ready {
			r, err := jute.DecodeConnectResponse(frame)
			c.session, c.password, c.ready = r.Session, append([]byte(nil), r.Password...), err == nil
			c.timeout = time.Duration(r.Timeout) * time.Millisecond
			if c.onGranted != nil && c.timeout > 0 {
				c.onGranted(c)
			}
			continue
		}
		d := jute.NewDecoder(frame)
		h := jute.DecodeReplyHeader(&d)
		if h.Xid == messages.XidPing {
			continue
		}
		if h.Xid == messages.XidWatchEvent {
			c.events++
			continue
		}
		*c.pending[0] = sceneCall{conn: c, answered: true, code: h.Err, body: append([]byte(nil), d.Rest()...), zxid: h.Zxid, events: c.events}
		c.pending = c.pending[1:]
		c.newest = max(c.newest, h.Zxid)
	}
}

// send sends a request, and does not wait for the reply.
func (c *sceneConn) send(op messages.OpCode, body []byte) *sceneCall {
	c.xid++
	c.pending = append(c.pending, &sceneCall{conn: c})
	c.write(append(jute.AppendRequestHeader(nil, jute.RequestHeader{Xid: c.xid, Op: op}), body...))
	return c.pending[len(c.pending)-1]
}

// ping sends a ping, whose reply appears only in the clients' history.
func (c *sceneConn) ping() {
	c.write(jute.AppendRequestHeader(nil, jute.RequestHeader{Xid: messages.XidPing, Op: messages.OpPing}))
}

func (c *sceneConn) create(path string) *sceneCall {
	r := jute.CreateRequest{Path: path, ACL: messages.WorldACL(messages.PermAll)}
	return c.send(messages.OpCreate, r.Append(nil, messages.OpCreate))
}

func (c *sceneConn) set(path, data string) *sceneCall {
	r := jute.SetDataRequest{Path: path, Data: []byte(data), Version: -1}
	return c.send(messages.OpSetData, r.Append(nil))
}

func (c *sceneConn) get(path string) *sceneCall {
	r := jute.PathWatch{Path: []byte(path)}
	return c.send(messages.OpGetData, r.Append(nil))
}

func (c *sceneConn) sync() *sceneCall { return c.send(messages.OpSync, jute.AppendString(nil, "/")) }

func (c *sceneConn) reconfig(joining, leaving string) *sceneCall {
	r := jute.ReconfigRequest{Joining: joining, Leaving: leaving, ConfigID: -1}
	return c.send(messages.OpReconfig, r.Append(nil))
}

// read returns the current state of a node.
func (c *sceneConn) read(path string) jute.DataReply {
	c.e.t.Helper()
	c.sync().succeeds()
	d := jute.NewDecoder(c.get(path).succeeds().body)
	return jute.DecodeDataReply(&d)
}

func (c *sceneConn) isClosed() bool { return c.closed }

// ended reports whether the reply has arrived or can no longer arrive.
func (r *sceneCall) ended() bool { return r.answered || r.conn.closed }

func (r *sceneCall) wait() *sceneCall {
	r.conn.e.t.Helper()
	r.conn.e.until(r.conn.s.name+" replies or closes the connection", r.ended)
	return r
}

func (r *sceneCall) succeeds() *sceneCall {
	r.conn.e.t.Helper()
	if !r.wait().answered {
		r.conn.e.t.Fatalf("%s has closed the connection", r.conn.s.name)
	}
	if r.code != messages.ErrOK {
		r.conn.e.t.Fatalf("a request to %s has failed: %v", r.conn.s.name, r.code)
	}
	return r
}
