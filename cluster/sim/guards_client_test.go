package sim

import (
	"bytes"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// sceneConn is a client connection that does nothing by itself: it neither pings nor reconnects.
type sceneConn struct {
	jutetest.Session
	e       *scene
	s       *server
	host    string
	t       engine.Transport
	record  *guarantees.Connection
	seen    messages.Zxid // the lastZxidSeen of a connection that continues this one
	pending []*sceneCall
	unsent  []byte // that the network has not accepted yet
	writing bool   // a WriteRest is in progress
	events  int
	closed  bool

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
	c := &sceneConn{e: e, s: s, host: fmt.Sprint("client", e.conns)}
	c.Session = jutetest.Session{AllowOlderZxid: true, Xid: int32(1000 * e.conns)}
	c.record = e.witnessed.Connection(c.host, s.name)
	r := jutetest.NewSessionRequest(timeout)
	if former != nil {
		r = former.ConnectRequest(timeout)
		r.LastZxidSeen = former.seen
	}
	e.net.Host(c.host).Dial(s.address(clientPort), time.Second, func(t engine.Transport, err error) {
		if err != nil {
			c.closed = true
			return
		}
		c.t = t
		t.Start(c.received)
		c.write(jutetest.Frame(r.AppendWantingReasons(nil)))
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
	c.e.until(c.s.name+" responds to a new connection", func() bool { return c.Answered() || c.closed })
	if c.closed || c.ID == 0 {
		c.e.t.Fatalf("%s has refused a session", c.s.name)
	}
	return c
}

func (c *sceneConn) write(frame []byte) {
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
	wasGranted := c.Granted
	replies, err := c.Feed(bytes.Clone(chunk))
	if err != nil {
		c.e.t.Errorf("%s: %v", c.host, err)
	}
	if len(chunk) == 0 || err != nil {
		c.closed = true
		c.t.Close()
		return
	}
	if c.Granted && !wasGranted && c.onGranted != nil {
		c.onGranted(c)
	}
	for _, r := range replies {
		switch {
		case r.Xid == messages.XidWatchEvent:
			c.events++
		case r.Xid >= 0:
			*c.pending[0] = sceneCall{conn: c, answered: true, code: r.Err, body: r.Body, zxid: r.Zxid, events: c.events}
			c.pending = c.pending[1:]
		}
	}
}

// send sends a request, and does not wait for the reply.
func (c *sceneConn) send(op messages.OpCode, body []byte) *sceneCall {
	c.pending = append(c.pending, &sceneCall{conn: c})
	c.write(c.Request(op, body))
	return c.pending[len(c.pending)-1]
}

// ping sends a ping, whose reply appears only in the clients' history.
func (c *sceneConn) ping() { c.write(jutetest.Ping()) }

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
