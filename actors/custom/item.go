package custom

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/replyvalues"
	"github.com/troupekeeper/troupe/messages"
)

// Item is a request, a transaction or a reply, depending on the hook point. A stage can reject an item or replace its values.
type Item struct {
	seq     uint64 // 0: the item didn't come from a wrapper
	serial  uint64 // identifies an item whose request has no request id; see RequestKey
	verdict messages.ErrCode
	reason  string
	request *messages.Request
	txn     *messages.Proposal
	reply   *replySeen
	conns   *engine.ConnTable
	keeper  *translation // set if request stands for one of Keeper's operations

	replaced *replacement // see ReplaceData and ReplaceValue
	calls    *calls       // shared by the copies that a stage makes; nil in the wrapper's original
	deadline int64        // see Env.TimeLeft; monotonic microseconds, or 0 if the stage declares no Concurrency

	pending *pendingWrites // set at BeforeProposal; see Env.TreeAfter
	parts   *parts         // set for a read of several nodes, and for its parts
	part    *Access        // see Part

	endsBatch bool // see EndBatch
}

// replySeen is what a stage may know of a reply.
type replySeen struct {
	code    messages.ErrCode
	zxid    messages.Zxid
	latency int64
	size    int32 // of the frame, which waits in the wrapper too

	values *replyvalues.Reply // nil unless the reply contains a value that a stage may replace
	shown  []int              // indexes of the values that the current stage receives; nil unless it has Spec.Values
}

// Op is low-level: use Accesses to get the operations of an item. It is the client's operation. For one of ClickHouse Keeper's operations
// it is the ZooKeeper operation with the same effect.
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

// RequestKey returns an opaque text that identifies the request, for deduplicating side effects. A stage can receive a request several
// times: after a panic or a timeout, when a write is validated again, and on a new leader. The key is the same each time, on any member,
// and no other request has it. A multi is one request. A client's own retry is a new request, and so is the server's next attempt to
// expire a session or to delete a container.
//
// A client's write has the same key at BeforePrep, BeforeProposal and BeforeReply; do not compare other keys between stages. At
// AfterCommit the key identifies the transaction. Each Part has its own key, as has each transaction of a node that an import creates.
func (i *Item) RequestKey() string {
	switch r := i.request; {
	case r == nil:
		return fmt.Sprintf("t%x-%x", uint64(i.txn.Header.Zxid), i.txn.Header.Time) // zxids can repeat after a restore
	case r.Ticket == 0 || i.Part(): // the parts of a linearizable read share its request id
		return fmt.Sprintf("r%x-%x", uint64(r.Session), i.serial)
	case r.Op == messages.OpPut && i.reply == nil && i.txn != nil && i.txn.Ticket == 0: // the first of two transactions
		return fmt.Sprintf("p%x-%x", uint64(r.Session), uint64(r.Ticket))
	default: // unlike the xid, the request id is the server's, and a resubmitted request keeps it
		return fmt.Sprintf("w%x-%x", uint64(r.Session), uint64(r.Ticket))
	}
}

// Conn returns the client's connection. It is 0 at AfterCommit, and if the client is connected to another server.
func (i *Item) Conn() messages.ConnID {
	i.calls.warnUnless(i.request != nil, "Item.Conn and Item.Client are empty at AfterCommit: use BeforeReply")
	if i.request != nil && i.request.Origin == 0 {
		return i.request.Conn
	}
	return 0
}

// Client returns the client's address as ip:port, or stage:<id> for the request of a stage. Empty means unknown: at AfterCommit, for the
// server's own requests, after the client has disconnected, and at BeforePrep and BeforeProposal for the clients and stages of other
// members. Use it only for logging. A rule needs HasIdentity or Principals, which include the client's IP address on every member.
func (i *Item) Client() string {
	if i.Conn() == 0 || i.conns == nil {
		return ""
	}
	return i.conns.Remote(i.Conn())
}

// Identities is low-level: use HasIdentity or Principals. It returns a copy of the client's identities as ACLs compare them. Do not log
// them. The user name in a digest identity proves nothing without the hash that follows it.
func (i *Item) Identities() []messages.Identity {
	if i.needsCopies() {
		return slices.Clone(i.identities())
	}
	return i.identities()
}

func (i *Item) identities() []messages.Identity {
	i.calls.warnUnless(i.request != nil, "an item has no identities at AfterCommit: use BeforePrep or BeforeReply")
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

// Request is low-level: use Accesses and Changes, which decode the request. It returns a copy of the client's request, or nil at
// AfterCommit. Keeper's operations are translated as for Op. Modifying it has no effect, and is reported as a failure.
func (i *Item) Request() *messages.Request {
	if i.needsCopies() {
		return copyOnce(&i.calls.request, i.request, copyRequest)
	}
	return i.request
}

// Txn is low-level: use Accesses and Changes, which decode the transaction. It returns a copy of the transaction, or nil before there is
// one and for a reply that belongs to none. Modifying it has no effect, and is reported as a failure.
func (i *Item) Txn() *messages.Proposal {
	if i.needsCopies() {
		return copyOnce(&i.calls.txn, i.txn, copyTxn)
	}
	return i.txn
}

// Zxid is the transaction's zxid, or the one in the reply; 0 before there is one.
func (i *Item) Zxid() messages.Zxid {
	i.calls.warnUnless(i.reply != nil || i.txn != nil, "Item.Zxid is always 0 at BeforeRequest and BeforePrep: use Item.RequestKey")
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
	i.calls.warnUnless(i.reply != nil || i.request == nil, "Item.Outcome is not known yet at this hook point: use BeforeReply")
	if i.reply != nil {
		return i.reply.code
	}
	return messages.ErrOK
}

// LatencyUs is how many microseconds the request of a reply has taken; 0 at all places but BeforeReply.
func (i *Item) LatencyUs() int64 {
	i.calls.warnUnless(i.reply != nil, "Item.LatencyUs is always 0 at this hook point: use BeforeReply")
	if i.reply != nil {
		return i.reply.latency
	}
	return 0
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
