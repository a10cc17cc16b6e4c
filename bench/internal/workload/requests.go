//go:build unix

package workload

import (
	"time"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

const anyVersion = ^uint32(0)

var opCodes = [kindCount]messages.OpCode{
	opGet: messages.OpGetData, opSet: messages.OpSetData, opExists: messages.OpExists, opList: messages.OpGetChildren2,
	opCreate: messages.OpCreate, opDelete: messages.OpDelete, opMulti: messages.OpMulti, opGetACL: messages.OpGetACL,
	opSetACL: messages.OpSetACL, opSync: messages.OpSync, opAddWatch: messages.OpAddWatch,
}

// Operations of internal requests.
var (
	syncOp   = &opSpec{kind: opSync}
	endingOp = &opSpec{kind: opExists} // see probeEndings
	auditOp  = &opSpec{kind: opExists}
)

// request is an outstanding request, with everything that is needed to check its reply.
type request struct {
	op       *opSpec
	node     *node
	at       time.Duration // latency is measured from this time
	position int           // of the operation among the client's repetitions of it; for a probe, the expected number of changes
	reaction bool
	internal bool // see sendInternal
	retries  uint8
	write    write
	parts    []write // of a multi
}

// write is a create, delete or set.
type write struct {
	kind  kind
	node  *node // for a create or delete, the parent
	child child
	seq   uint64 // of the value
	after int32  // a version that the node had reached when the set was sent
}

// pick returns the node for an operation, or nil if the operation needs none.
func (r *runner) pick(o *opSpec, position int) *node {
	if o.tree == nil {
		return nil
	}
	t := r.trees[o.tree.index]
	nodes := t.leaves
	if o.usesParents() {
		nodes = t.parents
	}
	switch o.pick {
	case pickSequential:
		return nodes[position%len(nodes)]
	case pickZipf:
		if t.zipf[len(nodes)] == nil {
			t.zipf[len(nodes)] = keyspace.NewZipf(len(nodes), 0)
		}
		return nodes[t.zipf[len(nodes)].Key(r.random.Fraction())]
	}
	return nodes[r.random.Below(len(nodes))]
}

func (o *opSpec) usesParents() bool {
	return o.kind == opList || o.kind == opCreate || o.kind == opDelete
}

// send encodes a request and queues it on the client's session.
func (r *runner) send(c *client, q request) {
	o, b := q.op, r.record[:0]
	k := o.kind
	switch k {
	case opGet, opExists, opList:
		b = append(wire.AppendString(b, q.node.path), 0)
		if o.watch {
			b[len(b)-1] = 1
		}
	case opGetACL:
		b = wire.AppendString(b, q.node.path)
	case opSetACL:
		b = be.AppendUint32(append(wire.AppendString(b, q.node.path), q.node.tree.acl...), anyVersion)
	case opSync:
		b = wire.AppendString(b, r.root)
	case opAddWatch:
		if o.recursive {
			b = be.AppendUint32(wire.AppendString(b, q.node.tree.top), 1)
		} else {
			b = be.AppendUint32(wire.AppendString(b, q.node.path), 0)
		}
		r.subscribe(c, q)
	case opMulti:
		for _, part := range o.parts {
			for i := range part.count {
				var w write
				header := len(b)
				b, w = r.appendWrite(wire.AppendMultiHeader(b, 0, false), c, part, r.pick(part, q.position*part.count+i), q.at)
				be.PutUint32(b[header:], uint32(opCodes[w.kind]))
				q.parts = append(q.parts, w)
			}
		}
		b = wire.AppendMultiHeader(b, -1, true)
	default:
		b, q.write = r.appendWrite(b, c, o, q.node, q.at)
		k = q.write.kind
	}
	r.record = b
	r.call(c, opCodes[k], q, b)
}

func (r *runner) call(c *client, code messages.OpCode, q request, record []byte) {
	r.countBusy(&q, 1)
	c.requests = append(c.requests, q)
	c.session.Call(int32(code), 0, record)
}

func (r *runner) countBusy(q *request, delta int) {
	r.busy += delta
	if q.reaction {
		r.reacting += delta
	}
}

// appendWrite appends the record of a set, create or delete. A delete removes the oldest node that the client has created in the
// subtree; if there is none, it becomes a create.
func (r *runner) appendWrite(b []byte, c *client, o *opSpec, n *node, at time.Duration) ([]byte, write) {
	t := n.tree
	w := write{kind: o.kind, node: n}
	r.serial++
	if o.kind == opSet {
		b, w.seq = appendValue(wire.AppendString(b, n.path), n.id, r.serial, o.size.draw(r.random))
		w.after = n.data.latest
		r.changeSent(n, &n.data, at)
		return be.AppendUint32(b, anyVersion), w
	}
	if owned := c.owned[t]; o.kind == opDelete && len(owned) > 0 {
		w.child, c.owned[t] = owned[0], owned[1:]
		w.node = w.child.parent
		w.node.dir.deletes++
		r.countEphemeral(w.child, -1)
		r.changeSent(w.node, &w.node.dir.changes, at)
		return be.AppendUint32(w.child.appendPath(b, 0), anyVersion), w
	}
	w.kind, w.child = opCreate, child{parent: n, number: r.serial, origin: originCreate, ephemeral: o.mode&wire.Ephemeral != 0}
	if o.mode.Numbered() {
		w.child.origin = originSequential
		b = w.child.appendPath(b, wire.NumberDigits)
	} else {
		b = w.child.appendPath(b, 0)
		c.own(w.child)
	}
	b, _ = appendValue(b, n.id, r.serial, o.size.draw(r.random))
	n.dir.creates++
	r.countEphemeral(w.child, 1)
	r.changeSent(n, &n.dir.changes, at)
	return be.AppendUint32(append(b, t.acl...), uint32(o.mode)), w
}

// appendPath appends the child's path as a string of the protocol, without its last omit bytes.
func (ch child) appendPath(b []byte, omit int) []byte {
	t := ch.parent.tree
	b = be.AppendUint32(b, uint32(len(ch.parent.path)+1+t.nameLength-omit))
	b = t.appendChild(b, ch.parent.path, ch.origin, ch.number)
	return b[:len(b)-omit]
}

func (c *client) own(ch child) {
	if c.owned == nil {
		c.owned = map[*tree][]child{}
	}
	c.owned[ch.parent.tree] = append(c.owned[ch.parent.tree], ch)
}
