package stage

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The flags of a create request.
const (
	FlagPersistent           = 0
	FlagEphemeral            = 1
	FlagSequential           = 2
	FlagEphemeralSequential  = 3
	FlagContainer            = 4
	FlagTTL                  = 5
	FlagPersistentSequentTTL = 6
)

// IsTTLFlag tells whether a create with this flag makes a node that expires.
func IsTTLFlag(f int32) bool { return f == FlagTTL || f == FlagPersistentSequentTTL }

// IsSequentialFlag tells whether a create with this flag puts a number behind the name.
func IsSequentialFlag(f int32) bool {
	return f == FlagSequential || f == FlagEphemeralSequential || f == FlagPersistentSequentTTL
}

// MakesEphemeral tells whether a create makes an ephemeral node.
func MakesEphemeral(op messages.OpCode, flags int32) bool {
	return (op == messages.OpCreate || op == messages.OpCreate2) && (flags == FlagEphemeral || flags == FlagEphemeralSequential)
}

// NameCreates gives each create of a multi the operation that its flag stands for: in a multi ZooKeeper goes by the flag where
// that asks for a container or a TTL. Otherwise the operation says whether the result has a Stat. A TTL flag in a record
// without a TTL makes the whole multi malformed.
func NameCreates(ops []jute.MultiOp) bool {
	for i := range ops {
		q, ok := ops[i].Record.(jute.CreateRequest)
		switch {
		case !ok:
		case IsTTLFlag(q.Flags):
			if ops[i].Op != messages.OpCreateTTL {
				return false
			}
		case q.Flags == FlagContainer:
			ops[i].Op = messages.OpCreateContainer
		case ops[i].Op == messages.OpCreateTTL:
			ops[i].Op = messages.OpCreate
		}
	}
	return true
}

// ShowsState tells whether the answer to an operation shows what is in the tree, and nothing else.
func ShowsState(op messages.OpCode) bool {
	switch op {
	case messages.OpExists, messages.OpGetData, messages.OpGetACL, messages.OpGetChildren, messages.OpGetChildren2,
		messages.OpGetEphemerals, messages.OpGetAllChildrenNumber, messages.OpMultiRead, messages.OpChildrenPage, messages.OpWalk:
		return true
	}
	return false
}

// Rejected returns the request that goes on in place of one that a custom stage has rejected. It takes the place of r among
// the requests of the session, and is answered there.
func Rejected(r *messages.Request, code messages.ErrCode) messages.Request {
	rejected := *r
	rejected.Op = messages.OpRejected
	rejected.Body = append(jute.AppendInt(jute.AppendInt(nil, int32(code)), int32(r.Op)), r.Body...)
	return rejected
}

// RejectedAs decodes what Rejected has made: the code and the original request.
func RejectedAs(r *messages.Request) (code messages.ErrCode, was messages.Request) {
	d := jute.NewDecoder(r.Body)
	was = *r
	code, was.Op = messages.ErrCode(d.Int()), messages.OpCode(d.Int())
	was.Body = d.Rest()
	return code, was
}

// QuorumCheck returns the request that the leader gets for a new local session: a linearizable read, which leaders of every
// release complete once a quorum has confirmed them.
func QuorumCheck(r *messages.Request) messages.Request {
	return messages.Request{Conn: r.Conn, Session: r.Session, Ticket: r.Ticket, Op: messages.OpExists, Local: true, Fresh: true}
}
