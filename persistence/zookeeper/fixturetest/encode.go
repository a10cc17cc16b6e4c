package fixturetest

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// Encode encodes a transaction in ZooKeeper's format. It is the inverse of txn.Decode. The operation in the header determines the
// record type. A CloseSessionTxn without paths becomes the empty record of releases before 3.6. Only the result codes of a rejected
// multi are known, so its operations without an error are encoded as checks.
func Encode(t *txn.Txn) []byte {
	h := &t.Header
	b := jute.AppendLong(jute.AppendInt(jute.AppendLong(nil, int64(h.Session)), h.Xid), int64(h.Zxid))
	b = jute.AppendInt(jute.AppendLong(b, h.Time), int32(h.Op))
	switch {
	case h.Op == messages.OpError:
		b = jute.AppendInt(b, int32(t.Err))
	case h.Op == messages.OpCheck:
		b = appendBody(b, h.Op, nil)
	case h.Op == messages.OpMulti && t.Results != nil:
		b = jute.AppendInt(b, int32(len(t.Results)))
		for _, code := range t.Results {
			if code == messages.ErrOK {
				b = appendPart(b, messages.OpCheck, nil)
			} else {
				b = jute.AppendBuffer(jute.AppendInt(b, int32(messages.OpError)), jute.AppendInt(nil, int32(code)))
			}
		}
	case h.Op == messages.OpMulti:
		ops := t.Body.(*messages.MultiTxn).Ops
		b = jute.AppendInt(b, int32(len(ops)))
		for i := range ops {
			b = appendPart(b, ops[i].Op, ops[i].Body)
		}
	default:
		b = appendBody(b, h.Op, t.Body)
	}
	if t.Checked {
		b = jute.AppendLong(jute.AppendInt(b, 2), int64(t.Digest))
	}
	return b
}

func appendPart(b []byte, op messages.OpCode, body messages.TxnBody) []byte {
	return jute.AppendBuffer(jute.AppendInt(b, int32(op)), appendBody(nil, op, body))
}

func appendBody(b []byte, op messages.OpCode, body messages.TxnBody) []byte {
	switch x := body.(type) {
	case nil:
		return jute.AppendInt(jute.AppendString(b, "/checked"), -1)
	case *messages.CreateTxn:
		b = jute.AppendACL(jute.AppendBuffer(jute.AppendString(b, x.Path), x.Data), x.ACL)
		if op == messages.OpCreate || op == messages.OpCreate2 {
			b = jute.AppendBool(b, x.Owner.IsEphemeral())
		}
		b = jute.AppendInt(b, int32(x.ParentCreates))
		if op == messages.OpCreateTTL {
			b = jute.AppendLong(b, x.Owner.TTL())
		}
		return b
	case *messages.DeleteTxn:
		return jute.AppendString(b, x.Path)
	case *messages.SetDataTxn:
		return jute.AppendInt(jute.AppendBuffer(jute.AppendString(b, x.Path), x.Data), x.Version)
	case *messages.SetACLTxn:
		return jute.AppendInt(jute.AppendACL(jute.AppendString(b, x.Path), x.ACL), x.Version)
	case *messages.CreateSessionTxn:
		return jute.AppendInt(b, x.Timeout)
	case *messages.CloseSessionTxn:
		if x.Paths == nil {
			return b
		}
		b = jute.AppendInt(b, int32(len(x.Paths)))
		for _, p := range x.Paths {
			b = jute.AppendString(b, p)
		}
		return b
	}
	panic(fmt.Sprintf("unexpected transaction type %T", body))
}
