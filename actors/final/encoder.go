package final

import (
	"encoding/binary"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/clientcode"
	"github.com/troupekeeper/troupe/actors/internal/replyvalues"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// After flushAbove replies, or replies of the cost flushCost, the output is sent although more requests are waiting. Clients then need not
// wait for the end of a long queue.
const (
	flushAbove = 512
	flushCost  = 4 << 20
)

// encoder frames replies and watch events. The output for one connection collects in one buffer, in the order in which the client must
// receive it, so an event precedes any reply that shows the newer data.
//
// A caller starts a reply with begin or ok, appends the record to the connection's pending frames, and completes the reply with end.
type encoder struct {
	*environment
	pacer *pacer
	large *largeTxn // nil unless a transaction is being applied in steps
	now   int64     // monotonic microseconds

	handshake func(messages.ConnID) clientcode.Client // returns what the handshake and the settings determine; may be nil

	foundClickHouse func(messages.ConnID) // is called when a client turns out to be ClickHouse; may be nil

	wantsReasons func(messages.ConnID) bool // reports whether a client has requested the reasons of rejections; nil means that none has
	hidesClients func(messages.ConnID) bool // reports whether the TLS-only port or hideClientAddresses applies to a client; may be nil
	shown        *custom.Replies            // collects replies for the custom stages at BeforeReply; nil if there are none
	values       *replyvalues.Collector     // locates the values in a reply for those stages; nil if none of them replaces values

	// These fields describe the current reply.
	lent     int   // bytes that it references instead of copying them
	partEnds []int // see endPart

	// These fields describe the output since the last flush.
	dirty          []*connState
	out            messages.Outbox // replies to handshakes, and connections to close
	after          messages.Outbox // messages that must follow the frames
	events         events
	count, cost    int     // of the replies
	reads, updates []int64 // latencies in microseconds
	ops            opCounts
}

// zxid returns the zxid of the state that a read shows. During a large transaction, only reads that overtake it are answered.
func (enc *encoder) zxid() messages.Zxid {
	if enc.large != nil {
		return enc.large.before
	}
	return enc.tree.LastZxid()
}

// begin starts a reply with its header, and returns its offset in the frames.
func (enc *encoder) begin(c *connState, r *messages.Request, zxid messages.Zxid, code messages.ErrCode) (start int) {
	enc.touch(c)
	o := &c.pending
	if o.Frames == nil {
		o.Frames = engine.TakeBuffer()
	}
	o.Frames, start = jute.BeginFrame(o.Frames)
	xid := r.Xid
	if r.Op == messages.OpPing {
		xid = messages.XidPing
	} else {
		c.advanced = false
	}
	header := jute.ReplyHeader{Xid: xid, Zxid: zxid}
	if code != messages.ErrOK {
		enc.metrics.Errors.Count(code)
		header.Err = enc.clientCode(c, r, code)
	}
	o.Frames = jute.AppendReplyHeader(o.Frames, header)
	if code == messages.ErrMarshalling {
		enc.metrics.BadRecords.Inc()
	}
	enc.ops.answered(r.Op, code)
	o.Last, o.Op, o.Xid = zxid, r.Op, xid
	enc.lent, enc.partEnds = 0, nil
	if enc.values != nil {
		enc.values.Begin()
	}
	return start
}

// ok starts a successful reply to a request that has no transaction.
func (enc *encoder) ok(c *connState, r *messages.Request) (start int) {
	return enc.begin(c, r, enc.zxid(), messages.ErrOK)
}

// lend adds data to the current reply without copying it. own is true if the data is not part of the tree.
func (enc *encoder) lend(c *connState, data []byte, own bool) {
	o := &c.pending
	o.Pieces = append(o.Pieces, messages.Piece{At: len(o.Frames), Data: data, Own: own})
	enc.lent += len(data)
}

// size returns the bytes of the current reply from an offset in the frames, including those that are lent.
func (enc *encoder) size(c *connState, from int) int { return len(c.pending.Frames) - from + enc.lent }

// end completes the reply that starts at the given offset.
func (enc *encoder) end(c *connState, r *messages.Request, start int) {
	o := &c.pending
	o.Frames = jute.EndFrame(o.Frames, start)
	cost := len(o.Frames) - start
	if observe := enc.metrics.PathObserver.Load(); observe != nil {
		enc.observeReply(*observe, r, cost+enc.lent)
	}
	if enc.lent > 0 {
		binary.BigEndian.PutUint32(o.Frames[start:], uint32(cost-4+enc.lent))
		cost += enc.lent / lentShare
	}
	o.Replies++
	enc.count++
	enc.spend(c, cost)
	if enc.shown != nil {
		enc.show(o, r, start)
	}
	if r.Received == 0 {
		return
	}
	latency := max(enc.now-r.Received, 0)
	o.Latency += latency
	o.Oldest = max(o.Oldest, latency)
	if r.Op.IsWrite() {
		enc.updates = append(enc.updates, latency)
	} else {
		enc.reads = append(enc.reads, latency)
	}
}

// show passes a complete reply to the custom stages at BeforeReply.
func (enc *encoder) show(o *messages.Output, r *messages.Request, start int) {
	if enc.values != nil {
		enc.values.End(o, start)
	}
	frame := enc.shownFrame(o, r, start)
	if enc.pacer.running != nil {
		setZxid(frame, enc.tree.LastZxid())
	}
	enc.shown.See(r, frame, enc.now)
}

// header encodes a reply that has only a header.
func (enc *encoder) header(c *connState, r *messages.Request, zxid messages.Zxid, code messages.ErrCode) {
	start := enc.begin(c, r, zxid, code)
	enc.end(c, r, start)
}

// fail replies with a result code and the zxid of the state in which it was determined.
func (enc *encoder) fail(c *connState, r *messages.Request, code messages.ErrCode) {
	enc.reject(c, r, code, nil)
}

// partialReply is the incomplete reply of a long read between two steps.
type partialReply struct {
	output   messages.Output
	lent     int
	partEnds []int
	values   replyvalues.Collector
}

// suspend moves the current reply into p, so that other replies can be encoded. It must be the only output of its connection.
func (enc *encoder) suspend(c *connState, p *partialReply) {
	p.output, p.lent, p.partEnds = c.pending, enc.lent, enc.partEnds
	if enc.values != nil {
		p.values = *enc.values
	}
	c.pending = messages.Output{}
}

// resume makes a suspended reply the current one again.
func (enc *encoder) resume(c *connState, p *partialReply) {
	c.pending, enc.lent, enc.partEnds = p.output, p.lent, p.partEnds
	if enc.values != nil {
		*enc.values = p.values
	}
}

// spend charges a connection for work done on its behalf.
func (enc *encoder) spend(c *connState, cost int) {
	c.flow.cost += cost
	enc.cost += cost
}

// touch makes the next flush send the connection's output.
func (enc *encoder) touch(c *connState) {
	if !c.dirty {
		c.dirty = true
		enc.dirty = append(enc.dirty, c)
	}
}

// send queues a message that precedes the frames of the next flush.
func (enc *encoder) send(to messages.Slot, msg any) { enc.out = enc.out.To(to, msg) }

// closeAfter closes the connection once its output so far has been written.
func (enc *encoder) closeAfter(c *connState, why messages.EndReason) {
	enc.touch(c)
	c.pending.Close, c.pending.Why = true, why
	c.closed = true
}

func (enc *encoder) full() bool { return enc.count >= flushAbove || enc.cost >= flushCost }

// flushFrames returns the replies to handshakes and the output of each connection.
func (enc *encoder) flushFrames() messages.Outbox {
	out := enc.out
	enc.out = nil
	if enc.shown != nil {
		out = enc.shown.Flush(out)
	}
	kept := enc.dirty[:0]
	for i, c := range enc.dirty {
		enc.dirty[i] = nil
		if enc.collectsEvents(c) {
			kept = append(kept, c)
			continue
		}
		o := c.pending
		o.Conn, o.Report = c.id, c.flow.report()
		out = out.To(messages.SlotConn, &o)
		c.pending = messages.Output{}
		c.dirty = false
	}
	enc.dirty = kept
	return out
}

// flushAfter appends the messages that must follow the frames.
func (enc *encoder) flushAfter(out messages.Outbox) messages.Outbox {
	out = append(out, enc.after...)
	enc.after = nil
	return out
}

// reuse keeps the memory of an outbox that has been sent.
func (enc *encoder) reuse(out messages.Outbox) {
	if enc.out == nil {
		enc.out = out.Reuse()
	}
}

// measure adds the replies since its last call to the metrics.
func (enc *encoder) measure() {
	enc.metrics.PacketsSent.Add(int64(enc.count))
	enc.count, enc.cost = 0, 0
	enc.ops.flush(&enc.metrics.Ops)
	if len(enc.reads) > 0 {
		enc.metrics.Latency.ObserveAll(enc.reads)
		enc.metrics.ReadLatency.ObserveAll(enc.reads)
		enc.reads = enc.reads[:0]
	}
	if len(enc.updates) > 0 {
		enc.metrics.Latency.ObserveAll(enc.updates)
		enc.metrics.UpdateLatency.ObserveAll(enc.updates)
		enc.updates = enc.updates[:0]
	}
}
