package zookeeper

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// request is a client request that is waiting for ZooKeeper's leader.
type request struct {
	messages.Request
	sync bool // it waits for PacketSync instead of a transaction
	sent int  // the number of leaders that it was sent to
}

// maxSends is the maximum number of leaders that a request is sent to. A request that crashes every leader would otherwise block all
// other requests forever.
const maxSends = 3

// requests holds the requests that are waiting for an outcome. The outcome of a write is a transaction with the same session and xid,
// and a session's transactions arrive in the order of its writes. The replies to syncs arrive in the order in which all syncs were
// sent.
type requests struct {
	writes map[messages.SessionID][]*request
	syncs  []*request
	count  int
}

func newRequests() requests { return requests{writes: map[messages.SessionID][]*request{}} }

func (q *requests) add(r *request) {
	q.count++
	if r.sync {
		q.syncs = append(q.syncs, r)
		return
	}
	q.writes[r.Session] = append(q.writes[r.Session], r)
}

// answered removes and returns the write that produced a transaction, and the session's earlier writes, which the leader has skipped.
func (q *requests) answered(h *messages.TxnHeader) (r *request, before []*request) {
	list := q.writes[h.Session]
	i := slices.IndexFunc(list, func(r *request) bool { return r.Xid == h.Xid && r.sent > 0 })
	if i < 0 {
		return nil, nil
	}
	q.count -= i + 1
	if len(list) == i+1 {
		delete(q.writes, h.Session)
	} else {
		q.writes[h.Session] = list[i+1:]
	}
	return list[i], list[:i]
}

// movedOn removes and returns a session's pending writes. It is called for a transaction of that session that matches none of those
// writes, which shows that the client has written through another server. The pending writes must not be executed after that
// transaction. Xids cannot show which write is older, because some clients restart their xids on each connection.
func (q *requests) movedOn(h *messages.TxnHeader) []*request {
	list := q.writes[h.Session]
	q.count -= len(list)
	delete(q.writes, h.Session)
	return list
}

// synced removes and returns the oldest sync, or nil if there is none.
func (q *requests) synced() *request {
	if len(q.syncs) == 0 {
		return nil
	}
	r := q.syncs[0]
	q.syncs = q.syncs[1:]
	q.count--
	return r
}

// takeAll removes and returns all requests in arrival order.
func (q *requests) takeAll() []*request {
	all := q.syncs
	for _, list := range q.writes {
		all = append(all, list...)
	}
	slices.SortFunc(all, func(a, b *request) int { return cmp.Compare(a.Ticket, b.Ticket) })
	*q = newRequests()
	return all
}

// packet encodes the request for the leader. zk34 indicates that the leader runs ZooKeeper 3.4.
func (r *request) packet(zk34 bool) Packet {
	op, body := r.Op, r.Body
	switch {
	case r.sync:
		op = messages.OpSync
		if r.Op != messages.OpSync {
			body = jute.AppendString(nil, messages.RootPath)
		}
	case op == messages.OpCreateSession:
		const timeout = 4 // the size of the timeout; the password after it is dropped, because ZooKeeper computes its own
		body = body[:min(timeout, len(body))]
	case op == messages.OpCloseSession:
		body = nil
	case op == messages.OpCreate2 && zk34:
		op = messages.OpCreate // the stat for the reply comes from this server's tree
	}
	data := make([]byte, 0, requestHead+len(body))
	data = jute.AppendInt(jute.AppendInt(jute.AppendLong(data, int64(r.Session)), r.Xid), int32(op))
	p := Packet{Type: PacketRequest, Zxid: noZxid, Data: append(data, body...), Identities: r.Identities}
	if len(p.Identities) == 0 {
		p.Identities = ownIdentity
	}
	return p
}

const requestHead = 16

// ownIdentity is the identity of this server's own requests. A leader rejects requests that have none.
var ownIdentity = []messages.Identity{{Scheme: "ip", ID: "127.0.0.1"}}

// check returns the error code for a request that cannot be sent to ZooKeeper, or ErrOK. The check is needed because a leader that
// cannot decode a request either never replies, or sends a rejection that reuses the zxid of another transaction.
func (r *request) check(zk34 bool, maxRequestSize int) messages.ErrCode {
	d := jute.NewDecoder(r.Body)
	switch r.Op.Base() {
	case messages.OpRejected:
		code, _ := stage.RejectedAs(&r.Request)
		return code
	case messages.OpReconfig:
		return messages.ErrReconfigDisabled // it would refer to this server's ensemble, not to ZooKeeper's
	case messages.OpPut, messages.OpDeleteContainer:
		return messages.ErrUnimplemented
	case messages.OpCreate:
		if zk34 && r.Op != messages.OpCreate && r.Op != messages.OpCreate2 { // packet sends a create2 as a create
			return messages.ErrUnimplemented
		}
		jute.DecodeCreateRequest(&d, r.Op)
	case messages.OpDelete:
		jute.DecodePathVersion(&d)
	case messages.OpSetData:
		jute.DecodeSetDataRequest(&d)
	case messages.OpSetACL:
		jute.DecodeSetACLRequest(&d)
	case messages.OpMulti:
		for _, op := range jute.DecodeMulti(&d, false) {
			if op.Op.IsKeeper() {
				return messages.ErrMarshalling
			}
			if zk34 && !knownTo34(op.Op) {
				return messages.ErrUnimplemented
			}
		}
	default:
		if !r.sync && r.Op != messages.OpCreateSession && r.Op != messages.OpCloseSession {
			return messages.ErrUnimplemented
		}
	}
	switch {
	case d.Err() != nil:
		return messages.ErrMarshalling
	case requestHead+len(r.Body) > maxRequestSize:
		return messages.ErrBadArguments
	}
	return messages.ErrOK
}

// knownTo34 reports whether ZooKeeper 3.4 supports an operation in a multi.
func knownTo34(op messages.OpCode) bool {
	switch op {
	case messages.OpCreate, messages.OpDelete, messages.OpSetData, messages.OpCheck:
		return true
	}
	return false
}
