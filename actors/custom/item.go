package custom

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Item is a request, a transaction or a reply, depending on the hook point. A stage can reject an item, but cannot modify it.
type Item struct {
	seq     uint64 // 0: the item didn't come from a wrapper
	verdict messages.ErrCode
	reason  string
	request *messages.Request
	txn     *messages.Proposal
	reply   *replySeen
	conns   *engine.ConnTable
	keeper  *translation // set if request stands for one of Keeper's operations

	endsBatch bool // see EndBatch
}

// replySeen is what a stage may know of a reply.
type replySeen struct {
	code    messages.ErrCode
	zxid    messages.Zxid
	latency int64
}

// Refuse is Reject without a reason.
func (i *Item) Refuse(code messages.ErrCode) { i.Reject(code, "") }

// Reject makes the request fail with the given code when the item is released; messages.ErrOK cancels an earlier rejection. Reject has no
// effect on a request that closes a session, or on a committed transaction.
//
// The reason is one sentence. The shell, the console, the server's log and Troupe's Go client show it with the stage's id; other clients
// receive only the code. The reason is truncated to messages.MaxReasonBytes. It must not reveal data that the client may not read.
func (i *Item) Reject(code messages.ErrCode, reason string) {
	if code == messages.ErrOK {
		reason = ""
	}
	i.verdict, i.reason = code, reason
}

// Reason returns the reason that was passed to Reject.
func (i *Item) Reason() string { return i.reason }

// Refused returns the code that the item is rejected with, or ErrOK.
func (i *Item) Refused() messages.ErrCode { return i.verdict }

// Op is the client's operation. For one of ClickHouse Keeper's operations it is the ZooKeeper operation with the same effect.
func (i *Item) Op() messages.OpCode {
	if i.request != nil {
		return i.request.Op
	}
	return i.txn.Header.Op
}

// Session returns the session that sent the request, or 0 for the server's own operations.
func (i *Item) Session() messages.SessionID {
	if i.request != nil {
		return i.request.Session
	}
	return i.txn.Header.Session
}

// Conn returns the client's connection, or 0 if the client is connected to another server.
func (i *Item) Conn() messages.ConnID {
	if i.request != nil && i.request.Origin == 0 {
		return i.request.Conn
	}
	return 0
}

// Client returns the client's address as ip:port. It is empty if the client has disconnected or is connected to another server.
func (i *Item) Client() string {
	if i.conns == nil || i.Conn() == 0 {
		return ""
	}
	return i.conns.Remote(i.Conn())
}

// Identities returns the client's authenticated identities. Do not modify them.
func (i *Item) Identities() []messages.Identity {
	if i.request != nil {
		return i.request.Identities
	}
	return nil
}

// Own reports whether the server itself issued the request, for example to end an expired session or to delete an empty container.
func (i *Item) Own() bool {
	if i.request != nil {
		return i.request.Conn == 0
	}
	return i.txn.Header.Session == 0
}

// Request is the client's request; nil at AfterCommit. It must not be changed. Keeper's operations are translated as for Op.
func (i *Item) Request() *messages.Request { return i.request }

// Txn is the transaction; nil before there is one, and for a reply that belongs to none. It must not be changed.
func (i *Item) Txn() *messages.Proposal { return i.txn }

// Zxid is the transaction's zxid, or the one in the reply; 0 before there is one.
func (i *Item) Zxid() messages.Zxid {
	switch {
	case i.reply != nil:
		return i.reply.zxid
	case i.txn != nil:
		return i.txn.Header.Zxid
	}
	return 0
}

// Outcome is the code in the reply; ErrOK at all places but BeforeReply.
func (i *Item) Outcome() messages.ErrCode {
	if i.reply != nil {
		return i.reply.code
	}
	return messages.ErrOK
}

// LatencyUs is how many microseconds the request of a reply has taken; 0 at all places but BeforeReply.
func (i *Item) LatencyUs() int64 {
	if i.reply != nil {
		return i.reply.latency
	}
	return 0
}

// Path is the path that a request names, for a multi or multiRead the first one; "" if there is none.
func (i *Item) Path() string {
	if i.txn != nil || i.request.Op.IsWrite() {
		if list := i.Changes(); len(list) > 0 {
			return list[0].Path
		}
		return ""
	}
	d := jute.NewDecoder(i.request.Body)
	op := i.request.Op
	if op == messages.OpMultiRead {
		op = jute.DecodeMultiHeader(&d).Op
	}
	switch op.Base() {
	case messages.OpExists, messages.OpGetData, messages.OpGetACL, messages.OpGetChildren, messages.OpSync,
		messages.OpGetAllChildrenNumber, messages.OpGetEphemerals, messages.OpAddWatch, messages.OpRemoveWatches, messages.OpCheckWatches,
		messages.OpChildrenPage, messages.OpWalk:
		path, _ := d.View()
		return string(path)
	}
	return ""
}

// Change describes a write to one node: the requested change for a request, and the resulting change for a transaction.
type Change struct {
	Op        messages.OpCode // create, delete, setData, setACL or check
	Path      string
	Data      []byte         // of create and setData; shared: don't change it
	ACL       []messages.ACL // of create and setACL
	Version   int32          // for a request the expected version, for a transaction the new one
	Ephemeral bool
	Container bool
	// Sequential is set for a request that appends a sequence number to Path.
	Sequential bool
}

// Changes returns one Change for each node that the item writes, in order. It returns nil for a read, and for a malformed request,
// which prep rejects.
func (i *Item) Changes() []Change {
	if i.txn != nil {
		return TxnChanges(i.txn)
	}
	return requestChanges(i.request)
}

// TxnChanges lists the nodes that a transaction changes. It returns nil for a change of the stored users.
func TxnChanges(p *messages.Proposal) []Change {
	if writesUsers(p.Body) {
		return nil
	}
	if m, ok := p.Body.(*messages.MultiTxn); ok && p.Header.Op == messages.OpPut {
		return txnChanges(nil, &messages.MultiTxn{Ops: messages.PutOps(m)})
	}
	return txnChanges(nil, p.Body)
}

// RequestChanges lists what the request of an item asks for, even if there is a transaction by now. It is nil if the item
// has no request.
func RequestChanges(i *Item) []Change {
	if i.request == nil {
		return nil
	}
	return requestChanges(i.request)
}

func txnChanges(list []Change, body messages.TxnBody) []Change {
	switch t := body.(type) {
	case *messages.CreateTxn:
		return append(list, Change{
			Op: messages.OpCreate, Path: t.Path, Data: t.Data, ACL: t.ACL, Ephemeral: t.Owner.IsEphemeral(),
			Container: t.Owner.IsContainer(),
		})
	case *messages.DeleteTxn:
		return append(list, Change{Op: messages.OpDelete, Path: t.Path})
	case *messages.SetDataTxn:
		return append(list, Change{Op: messages.OpSetData, Path: t.Path, Data: t.Data, Version: t.Version})
	case *messages.SetACLTxn:
		return append(list, Change{Op: messages.OpSetACL, Path: t.Path, ACL: t.ACL, Version: t.Version})
	case *messages.CloseSessionTxn:
		for _, path := range t.Paths {
			list = append(list, Change{Op: messages.OpDelete, Path: path, Ephemeral: true})
		}
	case *messages.MultiTxn:
		for _, op := range t.Ops {
			list = txnChanges(list, op.Body)
		}
	}
	return list
}

func requestChanges(r *messages.Request) []Change {
	d := jute.NewDecoder(r.Body)
	var list []Change
	switch r.Op.Base() {
	case messages.OpCreate:
		list = recordChange(nil, r.Op, jute.DecodeCreateRequest(&d, r.Op))
	case messages.OpDelete:
		list = recordChange(nil, r.Op, jute.DecodePathVersion(&d))
	case messages.OpDeleteContainer:
		list = []Change{{Op: messages.OpDelete, Path: d.String(), Version: -1, Container: true}}
	case messages.OpCheck:
		list = recordChange(nil, r.Op, jute.DecodeCheckRequest(&d))
	case messages.OpSetData:
		list = recordChange(nil, r.Op, jute.DecodeSetDataRequest(&d))
	case messages.OpSetACL:
		q := jute.DecodeSetACLRequest(&d)
		list = []Change{{Op: messages.OpSetACL, Path: q.Path, ACL: q.ACL, Version: q.Version}}
	case messages.OpPut:
		q := jute.DecodePutRequest(&d)
		c := Change{Op: messages.OpCreate, Path: q.Path, Data: q.Data, ACL: q.ACL, Container: q.Owner.IsContainer()}
		if q.Mode == jute.PutChange {
			c = Change{Op: messages.OpSetData, Path: q.Path, Data: q.Data, Version: -1}
		}
		list = []Change{c}
	case messages.OpMulti:
		for _, op := range jute.DecodeMulti(&d, false) {
			list = recordChange(list, op.Op, op.Record)
		}
	}
	if d.Err() != nil {
		return nil
	}
	return list
}

func recordChange(list []Change, op messages.OpCode, record any) []Change {
	switch q := record.(type) {
	case jute.CreateRequest:
		return append(list, Change{
			Op: messages.OpCreate, Path: q.Path, Data: q.Data, ACL: q.ACL, Ephemeral: stage.MakesEphemeral(op, q.Flags),
			Container: op == messages.OpCreateContainer, Sequential: stage.IsSequentialFlag(q.Flags),
		})
	case jute.PathVersion:
		return append(list, Change{Op: op, Path: q.Path, Version: q.Version})
	case jute.SetDataRequest:
		return append(list, Change{Op: op, Path: q.Path, Data: q.Data, Version: q.Version})
	}
	return list
}

// rejectable tells whether a stage may reject an item. Closing a session is always possible, because it frees room. An
// operation that clients may not send has an answer of its own.
func (i *Item) rejectable() bool {
	if i.request == nil || i.reply != nil {
		return true
	}
	switch op := i.request.Op; op {
	case messages.OpCloseSession, messages.OpCheck:
		return false
	case messages.OpCreateSession:
		return true
	default:
		return op.Known()
	}
}

// housekeeping tells whether an item must pass a failed stage whatever its policy: requests that open a session, or set a
// returning client's watches again. Without them clients could do nothing but reconnect again and again. A stage that works
// may reject them.
func (i *Item) housekeeping() bool {
	if i.request == nil || i.reply != nil {
		return false
	}
	return i.request.Op == messages.OpCreateSession || i.request.Op.Base() == messages.OpSetWatches
}
