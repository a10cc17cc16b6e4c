package mailcodec

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"github.com/troupekeeper/troupe/messages"
)

// A write passes at least seven mailboxes, and a plan takes several times the instructions of these functions. They write what a plan
// would, with two exceptions. The identities of a request are a handle, because the list can be long, and all requests of a connection
// share it. A batch has no field recycled, because the decoded one always comes from the pool.

var (
	requestsType   = dynamicTypeOf(&messages.Requests{})
	deliveriesType = dynamicTypeOf(&messages.Deliveries{})
	outputType     = dynamicTypeOf(&messages.Output{})
	refusalPlan    = compiler{}.compile(reflect.TypeFor[*messages.Completion]())
)

type requestRecord struct {
	array                     arrayField
	conn, session, ticket     field64
	xid, op, body, identities field32
	origin                    field8
	local, fresh, keeper      boolField
	opening                   boolField
	received                  field64
}

func (m *Message) request(q *messages.Request) {
	r := add[requestRecord](m)
	r.array.set(13)
	r.conn.set(msgpcode.Uint64, uint64(q.Conn))
	r.session.set(msgpcode.Int64, uint64(q.Session))
	r.ticket.set(msgpcode.Uint64, uint64(q.Ticket))
	r.xid.set(msgpcode.Int32, int(q.Xid))
	r.op.set(msgpcode.Int32, int(q.Op))
	m.bytes(&r.body, q.Body)
	r.identities.set(msgpcode.Uint32, len(m.identities))
	m.identities = append(m.identities, q.Identities)
	r.origin.set(uint8(q.Origin))
	r.local.set(q.Local)
	r.fresh.set(q.Fresh)
	r.keeper.set(q.Keeper)
	r.opening.set(q.Opening)
	r.received.set(msgpcode.Int64, uint64(q.Received))
}

func (d *decoder) request(q *messages.Request) {
	r := next[requestRecord](d)
	q.Conn = messages.ConnID(r.conn.get())
	q.Session = messages.SessionID(r.session.get())
	q.Ticket = messages.RequestID(r.ticket.get())
	q.Xid = int32(r.xid.get())
	q.Op = messages.OpCode(r.op.get())
	q.Body = d.bytes(&r.body)
	q.Identities = d.identities[r.identities.get()]
	q.Origin = messages.ServerID(r.origin.value)
	q.Local = r.local.get()
	q.Fresh = r.fresh.get()
	q.Keeper = r.keeper.get()
	q.Opening = r.opening.get()
	q.Received = int64(r.received.get())
}

// batchRecord starts a struct whose first field is a list.
type batchRecord struct {
	array arrayField
	items field32
}

func (r *batchRecord) set(fields byte, items int) {
	r.array.set(fields)
	r.items.set(msgpcode.Array32, items)
}

func (m *Message) requests(batch *messages.Requests) {
	add[batchRecord](m).set(2, len(batch.Items))
	for i := range batch.Items {
		m.request(&batch.Items[i])
	}
	add[field64](m).set(msgpcode.Int64, uint64(batch.Sent))
	batch.Done()
}

func (d *decoder) requests() *messages.Requests {
	n := int(next[batchRecord](d).items.get())
	batch := messages.NewRequests(n)
	batch.Items = slices.Grow(batch.Items, n)[:n]
	for i := range batch.Items {
		d.request(&batch.Items[i])
	}
	batch.Sent = int64(next[field64](d).get())
	return batch
}

func (m *Message) deliveries(batch *messages.Deliveries) {
	add[batchRecord](m).set(1, len(batch.Items))
	for i := range batch.Items {
		item := &batch.Items[i]
		m.code(msgpcode.FixedArrayLow | 3)
		m.request(&item.Request)
		if item.Proposal == nil {
			m.code(msgpcode.Nil)
		} else {
			m.proposal(item.Proposal)
		}
		if item.Refusal == nil {
			m.code(msgpcode.Nil)
		} else {
			m.value(refusalPlan, unsafe.Pointer(&item.Refusal))
		}
	}
	batch.Done()
}

func (d *decoder) deliveries() *messages.Deliveries {
	n := int(next[batchRecord](d).items.get())
	batch := messages.NewDeliveries(n)
	batch.Items = slices.Grow(batch.Items, n)[:n]
	var proposals slab[messages.Proposal]
	for i := range batch.Items {
		item := &batch.Items[i]
		next[arrayField](d)
		d.request(&item.Request)
		item.Proposal = nil
		if !d.skip(msgpcode.Nil) {
			d.bodies.left = n - i
			item.Proposal = proposals.take(n - i)
			d.proposal(item.Proposal)
		}
		item.Refusal = nil
		if !d.skip(msgpcode.Nil) {
			d.value(refusalPlan, unsafe.Pointer(&item.Refusal))
		}
	}
	return batch
}

// outputRecord has the fields up to Pieces, and outputEndRecord has those after it.
type (
	outputRecord struct {
		array           arrayField
		conn            field64
		frames, replies field32
		close           boolField
		last            field64
		op, xid         field32
		oldest, latency field64
	}
	outputEndRecord struct {
		report boolField
		why    field8
	}
)

func (m *Message) output(o *messages.Output) {
	r := add[outputRecord](m)
	r.array.set(12)
	r.conn.set(msgpcode.Uint64, uint64(o.Conn))
	m.bytes(&r.frames, o.Frames)
	r.replies.set(msgpcode.Int32, int(o.Replies))
	r.close.set(o.Close)
	r.last.set(msgpcode.Uint64, uint64(o.Last))
	r.op.set(msgpcode.Int32, int(o.Op))
	r.xid.set(msgpcode.Int32, int(o.Xid))
	r.oldest.set(msgpcode.Int64, uint64(o.Oldest))
	r.latency.set(msgpcode.Int64, uint64(o.Latency))
	if o.Pieces == nil {
		m.code(msgpcode.Nil)
	} else {
		m.handle(o.Pieces)
	}
	end := add[outputEndRecord](m)
	end.report.set(o.Report)
	end.why.set(uint8(o.Why))
}

func (d *decoder) output() *messages.Output {
	r := next[outputRecord](d)
	o := &messages.Output{
		Conn:    messages.ConnID(r.conn.get()),
		Frames:  d.bytes(&r.frames),
		Replies: int32(r.replies.get()),
		Close:   r.close.get(),
		Last:    messages.Zxid(r.last.get()),
		Op:      messages.OpCode(r.op.get()),
		Xid:     int32(r.xid.get()),
		Oldest:  int64(r.oldest.get()),
		Latency: int64(r.latency.get()),
	}
	if !d.skip(msgpcode.Nil) {
		o.Pieces = d.handle().([]messages.Piece)
	}
	end := next[outputEndRecord](d)
	o.Report = end.report.get()
	o.Why = messages.EndReason(end.why.value)
	return o
}
