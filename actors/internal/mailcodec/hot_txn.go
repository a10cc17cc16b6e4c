package mailcodec

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"github.com/troupekeeper/troupe/messages"
)

// These functions write what a plan would, except that true repeats the ACL of the previous CreateTxn.

var (
	createType  = dynamicTypeOf(&messages.CreateTxn{})
	deleteType  = dynamicTypeOf(&messages.DeleteTxn{})
	setDataType = dynamicTypeOf(&messages.SetDataTxn{})
	multiType   = dynamicTypeOf(&messages.MultiTxn{})
	aclPlan     = compiler{}.compile(reflect.TypeFor[[]messages.ACL]())
)

// slab allocates several values at a time. They are not pooled, because actors and custom stages keep transactions.
type slab[T any] struct {
	values []T
	used   int
}

// maxSlab limits the unused values of a slab, and the values that one of them keeps in memory.
const maxSlab = 64

// take returns a zero value. The caller needs at most `wanted` values, including this one.
func (s *slab[T]) take(wanted int) *T {
	if s.used == len(s.values) {
		*s = slab[T]{values: make([]T, min(max(wanted, 1), maxSlab))}
	}
	s.used++
	return &s.values[s.used-1]
}

// bodies is the decoder's state for the bodies of transactions.
type bodies struct {
	left    int // items of the current list that are not decoded yet
	creates slab[messages.CreateTxn]
	deletes slab[messages.DeleteTxn]
	sets    slab[messages.SetDataTxn]
	acl     []messages.ACL
}

// proposalRecord has the fields up to Body.
type proposalRecord struct {
	array, header       arrayField
	zxid, time, session field64
	xid, op             field32
	origin              field8
	ticket              field64
	encoded             field32
}

func (m *Message) proposal(p *messages.Proposal) {
	r := add[proposalRecord](m)
	r.array.set(5)
	r.header.set(5)
	r.zxid.set(msgpcode.Uint64, uint64(p.Header.Zxid))
	r.time.set(msgpcode.Int64, uint64(p.Header.Time))
	r.session.set(msgpcode.Int64, uint64(p.Header.Session))
	r.xid.set(msgpcode.Int32, int(p.Header.Xid))
	r.op.set(msgpcode.Int32, int(p.Header.Op))
	r.origin.set(uint8(p.Origin))
	r.ticket.set(msgpcode.Uint64, uint64(p.Ticket))
	m.bytes(&r.encoded, p.Encoded)
	m.txnBody(p.Body)
}

func (d *decoder) proposal(p *messages.Proposal) {
	r := next[proposalRecord](d)
	p.Header.Zxid = messages.Zxid(r.zxid.get())
	p.Header.Time = int64(r.time.get())
	p.Header.Session = messages.SessionID(r.session.get())
	p.Header.Xid = int32(r.xid.get())
	p.Header.Op = messages.OpCode(r.op.get())
	p.Origin = messages.ServerID(r.origin.value)
	p.Ticket = messages.RequestID(r.ticket.get())
	p.Encoded = d.bytes(&r.encoded)
	p.Body = d.txnBody()
}

func (m *Message) proposals(items []messages.Proposal) {
	add[field32](m).set(msgpcode.Array32, len(items))
	for i := range items {
		m.proposal(&items[i])
	}
}

func (d *decoder) proposals() []messages.Proposal {
	items := make([]messages.Proposal, next[field32](d).get())
	for i := range items {
		d.bodies.left = len(items) - i
		d.proposal(&items[i])
	}
	return items
}

func (m *Message) txnBody(body messages.TxnBody) {
	switch t := body.(type) {
	case *messages.SetDataTxn:
		m.setData(t)
	case *messages.CreateTxn:
		m.create(t)
	case *messages.DeleteTxn:
		m.delete(t)
	case *messages.MultiTxn:
		m.multi(t)
	default:
		m.dynamic(body)
	}
}

func (d *decoder) txnBody() messages.TxnBody {
	if d.skip(msgpcode.Nil) {
		return nil
	}
	switch t := next[typeRecord](d).get(); t {
	case setDataType:
		return d.setData()
	case createType:
		return d.create()
	case deleteType:
		return d.delete()
	case multiType:
		return d.multi()
	default:
		return d.typed(t).(messages.TxnBody)
	}
}

type setDataRecord struct {
	array               arrayField
	path, data, version field32
}

func (m *Message) setData(t *messages.SetDataTxn) {
	add[typeRecord](m).set(setDataType)
	r := add[setDataRecord](m)
	r.array.set(3)
	m.string(&r.path, t.Path)
	m.bytes(&r.data, t.Data)
	r.version.set(msgpcode.Int32, int(t.Version))
}

func (d *decoder) setData() *messages.SetDataTxn {
	r := next[setDataRecord](d)
	t := d.bodies.sets.take(d.bodies.left)
	t.Path = d.string(&r.path)
	t.Data = d.bytes(&r.data)
	t.Version = int32(r.version.get())
	return t
}

// createRecord has the fields up to ACL, and createEndRecord has those after it.
type (
	createRecord struct {
		array      arrayField
		path, data field32
	}
	createEndRecord struct{ owner, parentCreates field64 }
)

func (m *Message) create(t *messages.CreateTxn) {
	add[typeRecord](m).set(createType)
	r := add[createRecord](m)
	r.array.set(5)
	m.string(&r.path, t.Path)
	m.bytes(&r.data, t.Data)
	if len(t.ACL) > 0 && slices.Equal(t.ACL, m.lastACL) {
		m.code(msgpcode.True)
	} else {
		m.value(aclPlan, unsafe.Pointer(&t.ACL))
		m.lastACL = t.ACL
	}
	end := add[createEndRecord](m)
	end.owner.set(msgpcode.Uint64, uint64(t.Owner))
	end.parentCreates.set(msgpcode.Int64, uint64(t.ParentCreates))
}

func (d *decoder) create() *messages.CreateTxn {
	r := next[createRecord](d)
	t := d.bodies.creates.take(d.bodies.left)
	t.Path = d.string(&r.path)
	t.Data = d.bytes(&r.data)
	if d.skip(msgpcode.True) {
		t.ACL = d.bodies.acl
	} else {
		d.value(aclPlan, unsafe.Pointer(&t.ACL))
		d.bodies.acl = t.ACL
	}
	end := next[createEndRecord](d)
	t.Owner = messages.Owner(end.owner.get())
	t.ParentCreates = int64(end.parentCreates.get())
	return t
}

type deleteRecord struct {
	array arrayField
	path  field32
}

func (m *Message) delete(t *messages.DeleteTxn) {
	add[typeRecord](m).set(deleteType)
	r := add[deleteRecord](m)
	r.array.set(1)
	m.string(&r.path, t.Path)
}

func (d *decoder) delete() *messages.DeleteTxn {
	t := d.bodies.deletes.take(d.bodies.left)
	t.Path = d.string(&next[deleteRecord](d).path)
	return t
}

// multiOpRecord has the fields up to Body.
type multiOpRecord struct {
	array arrayField
	op    field32
}

func (m *Message) multi(t *messages.MultiTxn) {
	add[typeRecord](m).set(multiType)
	m.code(msgpcode.FixedArrayLow | 1)
	if t.Ops == nil {
		m.code(msgpcode.Nil)
		return
	}
	add[field32](m).set(msgpcode.Array32, len(t.Ops))
	for _, op := range t.Ops {
		r := add[multiOpRecord](m)
		r.array.set(2)
		r.op.set(msgpcode.Int32, int(op.Op))
		m.txnBody(op.Body)
	}
}

func (d *decoder) multi() *messages.MultiTxn {
	next[arrayField](d)
	if d.skip(msgpcode.Nil) {
		return &messages.MultiTxn{}
	}
	t := &messages.MultiTxn{Ops: make([]messages.MultiOp, next[field32](d).get())}
	after := d.bodies.left - 1
	for i := range t.Ops {
		d.bodies.left = after + len(t.Ops) - i
		t.Ops[i].Op = messages.OpCode(next[multiOpRecord](d).op.get())
		t.Ops[i].Body = d.txnBody()
	}
	return t
}
