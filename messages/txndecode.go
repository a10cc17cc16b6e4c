package messages

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"unsafe"

	"github.com/troupekeeper/troupe/messages/msgpack"
)

// ErrTxnFormat tells that bytes are not a transaction of this version.
var ErrTxnFormat = errors.New("malformed or unsupported transaction")

var errNestedMulti = errors.New("nested multi")

// txnDecoder reads a transaction. After the first error it reads nothing more.
type txnDecoder struct {
	msgpack.Reader
	shares sharing
}

// sharing is what a body has in common with its encoding.
type sharing uint8

const (
	sharesNothing sharing = iota
	sharesBuffers
	sharesOpenACL // and buffers
	sharesAll
)

// The fewest bytes that items of a transaction's lists take.
const (
	leastPath = 1
	leastACL  = 4 // an array's beginning, permissions and two strings
	leastOp   = 4 // an array's beginning, operation, kind and body
)

// DecodeTxn is the inverse of EncodeTxn. What it returns shares nothing with data. Errors wrap ErrTxnFormat.
func DecodeTxn(data []byte) (TxnHeader, TxnBody, error) { return decodeTxn(data, sharesNothing) }

// ViewTxn is DecodeTxn for who keeps data and never changes it: the body's buffers are parts of it.
func ViewTxn(data []byte) (TxnHeader, TxnBody, error) { return decodeTxn(data, sharesBuffers) }

// ViewFrozenTxn is like ViewTxn, but the body must not be modified, because its ACL may be that of other transactions.
func ViewFrozenTxn(data []byte) (TxnHeader, TxnBody, error) { return decodeTxn(data, sharesOpenACL) }

// BorrowTxn is ViewTxn for who is done with the body before data changes, and doesn't change the body: its strings are parts of data, too,
// and its ACL may be that of other transactions.
func BorrowTxn(data []byte) (TxnHeader, TxnBody, error) { return decodeTxn(data, sharesAll) }

func decodeTxn(data []byte, shares sharing) (TxnHeader, TxnBody, error) {
	d := txnDecoder{Reader: msgpack.NewReader(data), shares: shares}
	h, body := d.txn()
	if err := d.End(); err != nil {
		return h, nil, fmt.Errorf("%w: %w", ErrTxnFormat, err)
	}
	return h, body, nil
}

func (d *txnDecoder) txn() (h TxnHeader, body TxnBody) {
	d.Array(8)
	version := d.Uint()
	if version != txnVersion && version != txnVersion64 {
		d.Fail(fmt.Errorf("version %d, this server supports %d and %d", version, txnVersion, txnVersion64))
	}
	h = TxnHeader{Zxid: Zxid(d.Uint()), Time: d.Int(), Session: SessionID(d.Int()), Xid: d.Int32(), Op: OpCode(d.Int32())}
	kind := d.kind()
	if kind == TxnMulti {
		body = d.multi()
	} else {
		body = d.body(kind)
	}
	if d.Err() == nil && hasLongCreates(body) != (version == txnVersion64) {
		d.Fail(fmt.Errorf("version %d does not match the size of the count of creates", version))
	}
	return h, body
}

// body reads what may stand alone as well as in a multi.
func (d *txnDecoder) body(kind TxnKind) TxnBody {
	switch kind {
	case TxnCreate:
		d.Array(5)
		t := &CreateTxn{Path: d.string(), Data: d.data(), ACL: d.acl(), Owner: Owner(d.Uint())}
		t.ParentCreates = d.IntFrom(math.MinInt32)
		return t
	case TxnDelete:
		d.Array(1)
		return &DeleteTxn{Path: d.string()}
	case TxnSetData:
		d.Array(3)
		return &SetDataTxn{Path: d.string(), Data: d.data(), Version: d.Int32()}
	case TxnSetACL:
		d.Array(3)
		return &SetACLTxn{Path: d.string(), ACL: d.acl(), Version: d.Int32()}
	case TxnCreateSession:
		d.Array(2)
		return &CreateSessionTxn{Timeout: d.Int32(), Password: d.data()}
	case TxnCloseSession:
		d.Array(1)
		return &CloseSessionTxn{Paths: d.paths()}
	case TxnMulti:
		d.Fail(errNestedMulti)
	default:
		d.Fail(fmt.Errorf("unknown kind %d", kind))
	}
	return nil
}

func (d *txnDecoder) multi() TxnBody {
	d.Array(1)
	m := &MultiTxn{Ops: make([]MultiOp, d.List(leastOp))}
	for i := range m.Ops {
		d.Array(3)
		m.Ops[i].Op = OpCode(d.Int32())
		if kind := d.kind(); kind != 0 {
			m.Ops[i].Body = d.body(kind)
		} else if !d.Nil() {
			d.Fail(errors.New("a check operation must not have a body"))
		}
		if d.Err() != nil {
			break
		}
	}
	return m
}

// Most znodes are open to everybody, and share this list.
var (
	openACL        = WorldACL(PermAll)
	encodedOpenACL = appendACL(nil, openACL)
)

func (d *txnDecoder) acl() []ACL {
	if d.Passes(encodedOpenACL) {
		if d.shares >= sharesOpenACL {
			return openACL
		}
		return WorldACL(PermAll)
	}
	list := make([]ACL, d.List(leastACL))
	shares := d.shares
	d.shares = sharesAll
	for i := range list {
		d.Array(3)
		list[i] = ACL{Perms: Perm(d.Int32()), ID: Identity{Scheme: d.string(), ID: d.string()}}
	}
	if d.shares = shares; shares != sharesAll {
		DetachACL(list)
	}
	return list
}

func (d *txnDecoder) paths() []string {
	list := make([]string, d.List(leastPath))
	for i := range list {
		list[i] = d.string()
	}
	return list
}

func (d *txnDecoder) kind() TxnKind { return TxnKind(d.UintUpTo(math.MaxUint8)) }

// string reads a string. The names that are in nearly every ACL take no memory of their own.
func (d *txnDecoder) string() string {
	b := d.Str()
	switch string(b) {
	case SchemeWorld:
		return SchemeWorld
	case WorldAnyone:
		return WorldAnyone
	case SchemeDigest:
		return SchemeDigest
	}
	if d.shares == sharesAll {
		return unsafe.String(unsafe.SliceData(b), len(b))
	}
	return string(b)
}

// data reads a buffer; nil is kept apart from empty.
func (d *txnDecoder) data() []byte {
	b := d.Bin()
	if d.shares != sharesNothing {
		return b
	}
	return bytes.Clone(b)
}
