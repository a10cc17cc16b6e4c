package sim

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Some clients, such as Kazoo, restart their xids on each connection. The history needs one rising number for each request of a session, so
// it recognizes the transactions of such a client by their content.

// writeKey identifies a write of a session whose xids restart.
type writeKey struct {
	session messages.SessionID
	xid     int32  // on the wire
	content string // the data of a create or a set, or the path of a delete
}

// requestContent returns the content of a write of the ordinary workload. For a multi it describes the last operation.
func requestContent(op messages.OpCode, body []byte) string {
	var record any
	switch d := jute.NewDecoder(body); op.Base() {
	case messages.OpCreate:
		record = jute.DecodeCreateRequest(&d, op)
	case messages.OpSetData:
		record = jute.DecodeSetDataRequest(&d)
	case messages.OpDelete:
		record = jute.DecodePathVersion(&d)
	case messages.OpMulti:
		ops := jute.DecodeMulti(&d, false)
		record = ops[len(ops)-1].Record
	}
	switch r := record.(type) {
	case jute.CreateRequest:
		return string(r.Data)
	case jute.SetDataRequest:
		return string(r.Data)
	case jute.PathVersion:
		return r.Path
	}
	return ""
}

// contentOf returns the content of the write that became a transaction.
func contentOf(body messages.TxnBody) string {
	switch b := body.(type) {
	case *messages.CreateTxn:
		return string(b.Data)
	case *messages.SetDataTxn:
		return string(b.Data)
	case *messages.DeleteTxn:
		return b.Path
	case *messages.MultiTxn:
		if len(b.Ops) > 0 {
			return contentOf(b.Ops[len(b.Ops)-1].Body)
		}
	}
	return ""
}

// wireXid returns the xid under which this connection sends the session's request with the given number.
func (v *visit) wireXid(number int32) int32 {
	if v.c.restartsXids {
		return number - v.xid
	}
	return number
}

// nextXid numbers the session's next request. It skips an xid with which an earlier connection has sent an identical write.
func (v *visit) nextXid(op messages.OpCode, body []byte) int32 {
	c := v.c
	c.xid++
	if !c.restartsXids || !op.IsWrite() {
		return c.xid
	}
	key := writeKey{c.session, v.wireXid(c.xid), requestContent(op, body)}
	if c.w.history.numbers[key] != 0 {
		return v.nextXid(op, body)
	}
	c.w.history.numbers[key] = c.xid
	return c.xid
}

// numberOf returns the number that a transaction's request has in its session.
func (h *history) numberOf(header *messages.TxnHeader, body messages.TxnBody) int32 {
	if len(h.numbers) > 0 {
		if number := h.numbers[writeKey{header.Session, header.Xid, contentOf(body)}]; number != 0 {
			return number
		}
	}
	return header.Xid
}
