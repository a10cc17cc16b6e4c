package guarantees_test

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// script plays the clients, the servers and the log. The time of each transaction equals its zxid.
type script struct {
	*guarantees.History
	now     time.Duration
	zxid    messages.Zxid
	creates map[string]int64 // by parent
}

const sessionTimeout = 10 * time.Second

func newScript(o guarantees.Options) *script {
	s := &script{creates: map[string]int64{}}
	o.Now = func() time.Duration { return s.now }
	s.History = guarantees.NewHistory(o)
	return s
}

// commit adds a transaction to the log.
func (s *script) commit(h messages.TxnHeader, body messages.TxnBody) {
	s.zxid++
	h.Zxid, h.Time = s.zxid, int64(s.zxid)
	if c, ok := body.(*messages.CreateTxn); ok {
		s.creates[messages.ParentPath(c.Path)]++
		c.ParentCreates = s.creates[messages.ParentPath(c.Path)]
	}
	s.Committed(h, body)
}

// skipTo adds transactions without an effect up to a zxid.
func (s *script) skipTo(z messages.Zxid) {
	for s.zxid < z {
		s.commit(messages.TxnHeader{Op: messages.OpMulti}, &messages.MultiTxn{})
	}
}

func (s *script) sweep(path string) {
	s.commit(messages.TxnHeader{Op: messages.OpDeleteContainer}, &messages.DeleteTxn{Path: path})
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

// open opens a session without a transaction, like a local one.
func (s *script) open(session messages.SessionID) *connection { return s.connect("a", 0, session) }

// reconnect continues the session on a connection whose xids restart.
func (c *connection) reconnect(server string) *connection {
	return c.script.connect(server, c.session, c.session)
}

// expire commits the end of the session, which deletes some paths.
func (c *connection) expire(paths ...string) {
	c.script.commit(messages.TxnHeader{Session: c.session, Op: messages.OpCloseSession}, &messages.CloseSessionTxn{Paths: paths})
}

// call is a request that has been sent.
type call struct {
	conn *connection
	xid  int32
	op   messages.OpCode
	path string
	txn  messages.TxnBody // of a write
}

func (c *connection) send(op messages.OpCode, path string, body []byte) call {
	c.xid++
	feed(c.Sent, append(jute.AppendRequestHeader(nil, jute.RequestHeader{Xid: c.xid, Op: op}), body...))
	return call{conn: c, xid: c.xid, op: op, path: path}
}

func (c call) as(txn messages.TxnBody) call {
	c.txn = txn
	return c
}

var open = messages.WorldACL(messages.PermAll)

func (c *connection) create(path, data string) call {
	return c.createWith(messages.OpCreate, jute.CreateRequest{Path: path, Data: []byte(data), ACL: open}, 0)
}

func (c *connection) createWith(op messages.OpCode, r jute.CreateRequest, owner messages.Owner) call {
	return c.send(op, r.Path, r.Append(nil, op)).as(&messages.CreateTxn{Path: r.Path, Data: r.Data, ACL: r.ACL, Owner: owner})
}

func (c *connection) createEphemeral(path string) call {
	return c.createWith(messages.OpCreate, jute.CreateRequest{Path: path, ACL: open, Flags: 1}, messages.SessionOwner(c.session))
}

// set sends an unconditional setData, whose transaction has the given version.
func (c *connection) set(path, data string, version int32) call {
	r := jute.SetDataRequest{Path: path, Data: []byte(data), Version: -1}
	return c.send(messages.OpSetData, path, r.Append(nil)).as(&messages.SetDataTxn{Path: path, Data: r.Data, Version: version})
}

func (c *connection) remove(path string) call {
	return c.send(messages.OpDelete, path, (&jute.PathVersion{Path: path, Version: -1}).Append(nil)).as(&messages.DeleteTxn{Path: path})
}

func (c *connection) read(op messages.OpCode, path string, watch bool) call {
	return c.send(op, path, (&jute.PathWatch{Path: []byte(path), Watch: watch}).Append(nil))
}

func (c *connection) get(path string) call  { return c.read(messages.OpGetData, path, false) }
func (c *connection) list(path string) call { return c.read(messages.OpGetChildren, path, false) }
func (c *connection) sync() call            { return c.send(messages.OpSync, "/", jute.AppendString(nil, "/")) }

func (c *connection) addWatch(path string, mode messages.WatchMode) {
	r := jute.PathMode{Path: path, Mode: int32(mode)}
	c.send(messages.OpAddWatch, path, r.Append(nil)).reply(c.script.zxid, messages.ErrOK, jute.AppendInt(nil, 0))
}

func (c *connection) event(z messages.Zxid, kind messages.EventType, path string) {
	e := jute.WatcherEvent{Type: kind, State: messages.StateSyncConnected, Path: path}
	call{conn: c, xid: messages.XidWatchEvent}.reply(z, messages.ErrOK, e.Append(nil))
}

// commit adds the write to the log.
func (c call) commit() call {
	c.conn.script.commit(messages.TxnHeader{Session: c.conn.session, Xid: c.xid, Op: c.op}, c.txn)
	return c
}

func (c call) reply(z messages.Zxid, code messages.ErrCode, body []byte) {
	feed(c.conn.Received, append(jute.AppendReplyHeader(nil, jute.ReplyHeader{Xid: c.xid, Zxid: z, Err: code}), body...))
}

// ok answers a request whose reply has the path or nothing.
func (c call) ok(z messages.Zxid) {
	var body []byte
	if c.op == messages.OpCreate || c.op == messages.OpSync {
		body = jute.AppendString(nil, c.path)
	}
	c.reply(z, messages.ErrOK, body)
}

func (c call) noNode(z messages.Zxid) { c.reply(z, messages.ErrNoNode, nil) }

// shows answers a getData, or a setData without the data, for a node that has never had a child.
func (c call) shows(z messages.Zxid, data string, czxid, mzxid messages.Zxid, version int32) {
	var body []byte
	if c.op == messages.OpGetData {
		body = jute.AppendString(nil, data)
	}
	c.reply(z, messages.ErrOK, jute.AppendStat(body, &messages.Stat{
		Czxid: czxid, Mzxid: mzxid, Pzxid: czxid, Ctime: int64(czxid), Mtime: int64(mzxid), Version: version, DataLength: int32(len(data)),
	}))
}

func (c call) lists(z messages.Zxid, names ...string) {
	c.reply(z, messages.ErrOK, jute.AppendStrings(nil, append([]string{}, names...)))
}
