package guarantees_test

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// script plays both sides of client connections.
type script struct {
	*guarantees.History
	now time.Duration
}

const sessionTimeout = 10 * time.Second

func newScript(o guarantees.Options) *script {
	s := &script{}
	o.Now = func() time.Duration { return s.now }
	s.History = guarantees.NewHistory(o)
	return s
}

type connection struct {
	*guarantees.Connection
	script  *script
	session messages.SessionID
	xid     int32
}

// feed passes a frame byte by byte, which is the worst way in which it can be split.
func feed(to func([]byte), body []byte) {
	for part := range slices.Chunk(jute.AppendBuffer(nil, body), 1) {
		to(part)
	}
}

// connect records a handshake in which the client asks for one session, 0 for a new one, and receives another, 0 for a refusal.
func (s *script) connect(server string, asked, granted messages.SessionID) *connection {
	c := &connection{Connection: s.Connection("client", server), script: s, session: granted}
	password := make([]byte, messages.PasswordLength)
	request, response := jute.ConnectRequest{Session: asked, Password: password}, jute.ConnectResponse{Session: granted, Password: password}
	if response.HasReadOnly = true; granted != 0 {
		response.Timeout = int32(sessionTimeout.Milliseconds())
	}
	feed(c.Sent, request.Append(nil))
	feed(c.Received, jute.AppendGivesReasons(jute.AppendProvesSessions(response.Append(nil))))
	return c
}

func (s *script) open(session messages.SessionID) *connection { return s.connect("a", 0, session) }

func (c *connection) reconnect(server string) *connection {
	return c.script.connect(server, c.session, c.session)
}

// call is a request that has been sent.
type call struct {
	conn *connection
	xid  int32
	op   messages.OpCode
	path string
}

func (c *connection) send(op messages.OpCode, path string, body []byte) call {
	c.xid++
	feed(c.Sent, append(jute.AppendRequestHeader(nil, jute.RequestHeader{Xid: c.xid, Op: op}), body...))
	return call{c, c.xid, op, path}
}

func (c *connection) create(path, data string, flags int32) call {
	r := jute.CreateRequest{Path: path, Data: []byte(data), ACL: messages.WorldACL(messages.PermAll), Flags: flags}
	return c.send(messages.OpCreate, path, r.Append(nil, messages.OpCreate))
}

func (c *connection) set(path, data string) call {
	return c.send(messages.OpSetData, path, (&jute.SetDataRequest{Path: path, Data: []byte(data), Version: -1}).Append(nil))
}

func (c *connection) remove(path string) call {
	return c.send(messages.OpDelete, path, (&jute.PathVersion{Path: path, Version: -1}).Append(nil))
}

func (c *connection) read(op messages.OpCode, path string, watch bool) call {
	return c.send(op, path, (&jute.PathWatch{Path: []byte(path), Watch: watch}).Append(nil))
}

func (c *connection) get(path string) call  { return c.read(messages.OpGetData, path, false) }
func (c *connection) list(path string) call { return c.read(messages.OpGetChildren, path, false) }
func (c *connection) sync() call            { return c.send(messages.OpSync, "/", jute.AppendString(nil, "/")) }

func (c *connection) event(kind messages.EventType, path string) {
	body := jute.AppendString(jute.AppendInt(jute.AppendInt(nil, int32(kind)), 3), path)
	call{conn: c, xid: messages.XidWatchEvent}.reply(0, messages.ErrOK, body)
}

func (c call) reply(z messages.Zxid, code messages.ErrCode, body []byte) {
	feed(c.conn.Received, append(jute.AppendInt(jute.AppendLong(jute.AppendInt(nil, c.xid), int64(z)), int32(code)), body...))
}

// ok answers a request whose reply has the path or nothing.
func (c call) ok(z messages.Zxid) { c.reply(z, messages.ErrOK, jute.AppendString(nil, c.path)) }

func (c call) noNode(z messages.Zxid) { c.reply(z, messages.ErrNoNode, nil) }

// shows answers a getData, or a setData without the data.
func (c call) shows(z messages.Zxid, data string, czxid, mzxid messages.Zxid, version int32) {
	var body []byte
	if c.op == messages.OpGetData {
		body = jute.AppendString(nil, data)
	}
	c.reply(z, messages.ErrOK, jute.AppendStat(body, &messages.Stat{Czxid: czxid, Mzxid: mzxid, Version: version}))
}

func (c call) lists(z messages.Zxid, names ...string) {
	c.reply(z, messages.ErrOK, jute.AppendStrings(nil, append([]string{}, names...)))
}
