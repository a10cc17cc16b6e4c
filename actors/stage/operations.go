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

// IsTTLFlag reports whether this create flag requests a TTL node.
func IsTTLFlag(f int32) bool { return f == FlagTTL || f == FlagPersistentSequentTTL }

// IsSequentialFlag reports whether this create flag requests a sequential node.
func IsSequentialFlag(f int32) bool {
	return f == FlagSequential || f == FlagEphemeralSequential || f == FlagPersistentSequentTTL
}

// MakesEphemeral reports whether a create requests an ephemeral node.
func MakesEphemeral(op messages.OpCode, flags int32) bool {
	if op == messages.OpCreateIfNotExists {
		return flags == FlagEphemeral
	}
	return (op == messages.OpCreate || op == messages.OpCreate2) && (flags == FlagEphemeral || flags == FlagEphemeralSequential)
}

// NameCreates sets the opcode of each create in a multi to match its flag. In a multi, ZooKeeper uses the flag to decide whether to
// create a container or a TTL node. For other nodes, the opcode determines whether the result includes a Stat. NameCreates returns
// false if a record has a TTL flag but no TTL field, which makes the whole multi malformed.
func NameCreates(ops []jute.MultiOp) bool {
	for i := range ops {
		if q, ok := ops[i].Record.(jute.CreateRequest); ok {
			if ops[i].Op, ok = NameCreate(ops[i].Op, q.Flags); !ok {
				return false
			}
		}
	}
	return true
}

// NameCreate is NameCreates for one operation. The flags of any operation but a create are 0.
func NameCreate(op messages.OpCode, flags int32) (named messages.OpCode, valid bool) {
	switch {
	case op == messages.OpCreateIfNotExists:
	case IsTTLFlag(flags):
		return op, op == messages.OpCreateTTL
	case flags == FlagContainer:
		return messages.OpCreateContainer, true
	case op == messages.OpCreateTTL:
		return messages.OpCreate, true
	}
	return op, true
}

// Rejected returns a placeholder for a request that was rejected, for example by a custom stage. The placeholder takes r's position
// among the session's requests, so the error is returned in order.
func Rejected(r *messages.Request, code messages.ErrCode) messages.Request {
	return RejectedBy(r, code, nil)
}

// RejectedBy is like Rejected, and also records the custom stage that rejected the request. A placeholder never leaves its server.
func RejectedBy(r *messages.Request, code messages.ErrCode, by *messages.Rejection) messages.Request {
	var record []byte
	if by != nil {
		record = jute.AppendRejection(nil, by)
	}
	rejected := *r
	rejected.Op = messages.OpRejected
	rejected.Body = append(jute.AppendBuffer(jute.AppendInt(jute.AppendInt(nil, int32(code)), int32(r.Op)), record), r.Body...)
	return rejected
}

// RejectedAs decodes a placeholder that the Rejected function created, and returns the error code and the original request.
func RejectedAs(r *messages.Request) (code messages.ErrCode, was messages.Request) {
	d := jute.NewDecoder(r.Body)
	was = *r
	code, was.Op = messages.ErrCode(d.Int()), messages.OpCode(d.Int())
	d.View() // the rejection record
	was.Body = d.Rest()
	return code, was
}

// RejectionOf returns the rejection that RejectedBy recorded, or nil if r is not a placeholder or has none.
func RejectionOf(r *messages.Request) *messages.Rejection {
	if r.Op != messages.OpRejected {
		return nil
	}
	d := jute.NewDecoder(r.Body)
	d.Long() // the error code and the operation
	record, _ := d.View()
	return jute.DecodeRejection(record)
}

// QuorumCheck returns the request that is sent to the leader before a new local session is granted. The request is a linearizable read,
// because a leader of any release completes such a read once a quorum has confirmed its leadership.
func QuorumCheck(r *messages.Request) messages.Request {
	return messages.Request{Conn: r.Conn, Session: r.Session, Ticket: r.Ticket, Op: messages.OpExists, Local: true, Fresh: true}
}
