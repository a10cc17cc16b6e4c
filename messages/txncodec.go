package messages

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages/msgpack"
)

// txnVersion leads each encoded transaction. A reader refuses versions that it doesn't know.
const txnVersion = 1

// txnVersion64 marks a transaction with a count of creates above 2³¹-1, so that a release that cannot store the count refuses it.
const txnVersion64 = 64

// EncodeTxn gives the one encoding of a transaction that goes to the log and to every other server: a msgpack
// array of version, zxid, time, session, xid, op, kind and body. Nil and empty data stay apart, nil and empty lists
// do not. The error tells of a body that DecodeTxn would refuse: none at all, or a multi within a multi.
func EncodeTxn(h *TxnHeader, body TxnBody) ([]byte, error) {
	return encodeTxn(make([]byte, 0, TxnSize(body)), h, body, false)
}

// TxnEncoder encodes a series of transactions with few allocations. The zero value is ready for use.
type TxnEncoder struct {
	free []byte // empty; its capacity is the rest of the current block
}

// txnBlock is the size of the blocks that short encodings share. It is small because each of them keeps its whole block in memory.
const txnBlock = 4 << 10

// Encode is like EncodeTxn, and also makes the node values in body refer to the encoding, as ViewTxn does. The values may therefore be
// borrowed from a larger buffer, which the transaction will not keep in memory.
func (e *TxnEncoder) Encode(h *TxnHeader, body TxnBody) ([]byte, error) {
	size := TxnSize(body)
	if size > txnBlock/4 {
		return encodeTxn(make([]byte, 0, size), h, body, true)
	}
	if size > cap(e.free) {
		e.free = make([]byte, 0, txnBlock)
	}
	b, err := encodeTxn(e.free, h, body, true)
	e.free = b[len(b):]
	return slices.Clip(b), err
}

func encodeTxn(dst []byte, h *TxnHeader, body TxnBody, moveValues bool) ([]byte, error) {
	if body == nil {
		return nil, fmt.Errorf("cannot encode transaction %v: it has no body", h.Zxid)
	}
	b, err := appendTxnBody(appendTxnHeader(dst, h, body), body, moveValues)
	if err != nil {
		return nil, fmt.Errorf("cannot encode transaction %v: %w", h.Zxid, err)
	}
	return b, nil
}

// TxnSize is how many bytes the encoding of a transaction with that body takes, or some more. An operation of a multi takes no
// more than the same transaction alone; nil is a check.
func TxnSize(body TxnBody) int {
	const numbers = 72 // the header, lengths and versions
	switch t := body.(type) {
	case *CreateTxn:
		return numbers + len(t.Path) + len(t.Data) + ACLSize(t.ACL)
	case *SetDataTxn:
		return numbers + len(t.Path) + len(t.Data)
	case *DeleteTxn:
		return numbers + len(t.Path)
	case *SetACLTxn:
		return numbers + len(t.Path) + ACLSize(t.ACL)
	case *CreateSessionTxn:
		return numbers + len(t.Password)
	case *CloseSessionTxn:
		n := numbers
		for _, path := range t.Paths {
			n += PathSize + len(path)
		}
		return n
	case *MultiTxn:
		n := numbers
		for _, op := range t.Ops {
			n += TxnSize(op.Body)
		}
		return n
	}
	return numbers
}

// PathSize is what a path in the list of a CloseSessionTxn takes beside its own length, in bytes.
const PathSize = 5

func appendTxnHeader(b msgpack.Buffer, h *TxnHeader, body TxnBody) msgpack.Buffer {
	version := uint64(txnVersion)
	if hasLongCreates(body) {
		version = txnVersion64
	}
	b = b.Array(8).Uint(version).Uint(uint64(h.Zxid)).Int(h.Time).Int(int64(h.Session))
	return b.Int(int64(h.Xid)).Int(int64(h.Op)).Uint(uint64(body.Kind()))
}

// appendValue appends the value of a node. With move, it replaces the value by the appended copy.
func appendValue(b msgpack.Buffer, value *[]byte, move bool) msgpack.Buffer {
	if b = b.Bin(*value); move && *value != nil {
		*value = slices.Clip(b[len(b)-len(*value):])
	}
	return b
}

func appendTxnBody(b msgpack.Buffer, body TxnBody, moveValues bool) (msgpack.Buffer, error) {
	switch t := body.(type) {
	case *CreateTxn:
		b = appendACL(appendValue(b.Array(5).Str(t.Path), &t.Data, moveValues), t.ACL)
		return b.Uint(uint64(t.Owner)).Int(t.ParentCreates), nil
	case *DeleteTxn:
		return b.Array(1).Str(t.Path), nil
	case *SetDataTxn:
		return appendValue(b.Array(3).Str(t.Path), &t.Data, moveValues).Int(int64(t.Version)), nil
	case *SetACLTxn:
		return appendACL(b.Array(3).Str(t.Path), t.ACL).Int(int64(t.Version)), nil
	case *CreateSessionTxn:
		return b.Array(2).Int(int64(t.Timeout)).Bin(t.Password), nil
	case *CloseSessionTxn:
		b = b.Array(1).Array(len(t.Paths))
		for _, path := range t.Paths {
			b = b.Str(path)
		}
		return b, nil
	case *MultiTxn:
		return appendMulti(b, t, moveValues)
	}
	return b, fmt.Errorf("unsupported body type %T", body)
}

func appendMulti(b msgpack.Buffer, m *MultiTxn, moveValues bool) (_ msgpack.Buffer, err error) {
	b = b.Array(1).Array(len(m.Ops))
	for _, op := range m.Ops {
		b = b.Array(3).Int(int64(op.Op))
		if op.Body == nil {
			b = b.Uint(0).Nil()
			continue
		}
		kind := op.Body.Kind()
		if kind == TxnMulti {
			return b, errNestedMulti
		}
		if b, err = appendTxnBody(b.Uint(uint64(kind)), op.Body, moveValues); err != nil {
			return b, err
		}
	}
	return b, nil
}

func appendACL(b msgpack.Buffer, list []ACL) msgpack.Buffer {
	b = b.Array(len(list))
	for i := range list {
		b = b.Array(3).Int(int64(list[i].Perms)).Str(list[i].ID.Scheme).Str(list[i].ID.ID)
	}
	return b
}
