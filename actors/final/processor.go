package final

import (
	"encoding/binary"
	"fmt"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/replyvalues"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/watch"
)

// Processor applies transactions in zxid order, serves reads, fires watches and encodes replies. Only it writes the tree.
// What goes to one connection collects in one buffer, in the order in which the client must see it: an event comes before
// any reply that shows the newer data.
type Processor struct {
	tree    *tree.Tree
	watches *watch.Table
	auth    *auth.Registry
	metrics *engine.Metrics
	alive   func(messages.ConnID) bool
	// readOnly says that writes are rejected because there is no leader, not because a disk is full.
	readOnly bool
	compare  stage.TreeComparison // with the ZooKeeper that this server follows; nil: it follows none

	maxWatches int                                  // of a connection; 0: any number
	overLimit  func(r *messages.Request, err error) // hears of requests that were rejected for that

	evicting func(conn messages.ConnID, setting string) // called before evictWatcher frees the watches; may be nil

	panicked func(r *messages.Request, reason any) // called for a contained panic (contain.go); if nil, no panic is recovered

	outcomeLost func(r *messages.Request) // called for a connection that is closed for that reason (lost_outcome.go); may be nil

	keeper   *stage.Keeper  // the same value as options.Keeper
	options  *stage.Options // read only for Keeper's extensions; nil if the processor does not serve them
	awaiting []*connState   // connections whose first held request waits for a sorted order
	shuffles uint64         // shuffled listings so far, which seeds the next one

	wantsReasons func(messages.ConnID) bool // reports whether a client has asked for the reasons of rejections; nil means that none has
	isLegacy     func(messages.ConnID) bool // reports clientcode.Client.Legacy; nil means that no client is

	stepSize int
	large    *largeTxn // nil unless a transaction is being applied in steps
	long     longReads
	waiting  map[messages.SessionID]bool // sessions that have a postponed request which could not overtake

	conns      map[messages.ConnID]*connState
	dirty      []*connState
	out        messages.Outbox // answers to handshakes, and connections to close
	after      messages.Outbox // messages that must follow the frames
	hint       tree.Hint       // for the path of the request in hand
	result     tree.Result
	applied    messages.Applied
	grown      messages.Applied // what the snapshotter hasn't heard of …
	growth     messages.Applied // … and how much of it is worth a message, as that wakes a thread
	replies    int              // since the last Flush
	cost       int              // of those replies
	lent       int              // bytes that the reply in hand refers to
	partEnds   []int            // offsets in that reply; see endPart
	held       int              // requests that wait for their connection's window
	overdrawn  int              // cost of what was answered because a write couldn't wait
	lists      *listCache
	scratch    []byte // for encoding child lists
	events     events
	firing     *tree.Change // the change whose watches are being told
	fired      int64        // watches of the node itself, …
	firedChild int64        // … and of its parent's children
	queueEvent func(messages.ConnID, messages.EventType, string)
	reads      []int64                // latencies of this batch, microseconds
	shown      *custom.Replies        // collects replies for the custom stages BeforeReply; nil: there are none
	values     *replyvalues.Collector // locates the values in a reply for those stages; nil: none of them replaces values
	updates    []int64
	nsReads    namespaces // of this batch, too
	nsWrites   namespaces
	ops        opCounts
	now        int64 // monotonic microseconds
	lastWalk   int64 // id
	orders     []keptOrder
}

// connState is what final knows of a connection: who its client is, and what waits to be sent to it.
type connState struct {
	id         messages.ConnID
	identities []messages.Identity
	pending    messages.Output
	flow       flow
	walks      []*walk       // the newest last
	lastEvent  messages.Zxid // of the last transaction that fired one of its watches
	dirty      bool
	closed     bool
	clickHouse bool // the client has looked for Keeper's features; see clientCode
}

// New makes the processor around a tree. alive tells whether a connection still exists.
func New(t *tree.Tree, reg *auth.Registry, m *engine.Metrics, alive func(messages.ConnID) bool) *Processor {
	f := &Processor{
		tree: t, watches: watch.New(), auth: reg, metrics: m, alive: alive, lists: newListCache(),
		conns:   map[messages.ConnID]*connState{},
		nsReads: namespaces{set: &m.NamespaceReads}, nsWrites: namespaces{set: &m.NamespaceWrites},
	}
	f.queueEvent = f.tell
	return f
}

// Deliver handles a batch at nowUs (monotonic microseconds), or as much of it as makes the processor Full, and returns how
// much. An error is a broken invariant: the tree can't apply a transaction that was committed. It is a differsError if another server's
// tree has become another one by that transaction.
func (f *Processor) Deliver(items []messages.Delivery, nowUs int64) (n int, err error) {
	f.now = nowUs
	var hints tree.Hints
	resolved := 0 // the items before this index have no lost outcome
	for i := range items {
		if i > 0 && f.Full() {
			return i, nil
		}
		if i%tree.PrefetchGroup == 0 {
			hints = f.tree.Prefetch(len(items)-i, func(j int) string { return pathOf(&items[i+j]) })
		}
		d := &items[i]
		f.hint = hints[i%tree.PrefetchGroup]
		switch {
		case f.held > 0 && f.blocked(d):
			return i, nil
		case d.Proposal != nil:
			if err := f.apply(d); err != nil {
				return i, fmt.Errorf("failed to apply transaction %v: %w", d.Proposal.Header.Zxid, err)
			}
		case d.Refusal != nil:
			if i >= resolved {
				resolved = i + f.resolveLostOutcomes(items[i:])
			}
			if c := f.conns[d.Request.Conn]; c == nil || cannotBeHeld(d) || !f.holdBack(c, d) {
				f.completeWithoutTxn(&d.Request, d.Refusal)
			}
		default:
			f.read(d)
		}
	}
	return len(items), nil
}

// pathOf is the node that a delivery is probably about.
func pathOf(d *messages.Delivery) string {
	if d.Proposal != nil {
		return messages.TxnPath(d.Proposal.Body)
	}
	return jute.PeekPath(d.Request.Body)
}

// conn finds or makes the state of a connection; it is nil when the connection has ended.
func (f *Processor) conn(r *messages.Request) *connState {
	c := f.record(r.Conn)
	if c == nil || c.closed {
		if r.Conn != 0 {
			f.metrics.StaleReplies.Inc()
		}
		return nil
	}
	c.know(r.Identities)
	return c
}

func (f *Processor) record(id messages.ConnID) *connState {
	c := f.conns[id]
	if c == nil {
		// A connection leaves the table before it sends ConnClosed. So either it is in the table, and ConnClosed will come,
		// or it isn't, and nothing may be kept for it: a request that is still under way would bring back its watches.
		if id == 0 || !f.alive(id) {
			return nil
		}
		c = &connState{id: id}
		f.conns[id] = c
	}
	return c
}

// know notes identities. A connection only gains identities, so the longer list is the newer one: a request that was read
// before the client proved who it is may come after ConnIdentities.
func (c *connState) know(ids []messages.Identity) {
	if len(ids) > len(c.identities) {
		c.identities = ids
	}
}

// ConnClosed forgets a connection and some of its watches. It tells whether there are more, which another call forgets.
func (f *Processor) ConnClosed(m *messages.ConnClosed) (more bool) {
	if c := f.conns[m.Conn]; c != nil {
		c.closed = true
		f.held -= len(c.flow.held)
		for _, w := range c.walks {
			w.walker.Close()
		}
		delete(f.conns, m.Conn)
	}
	return f.watches.RemoveSome(m.Conn, watchesAtOnce)
}

// ConnIdentities notes who a connection's client is: watch events are only for those who may read the node.
func (f *Processor) ConnIdentities(m *messages.ConnIdentities) {
	if c := f.record(m.Conn); c != nil {
		c.know(m.Identities)
	}
}

// begin starts a reply: its header, with room for the frame's length.
func (f *Processor) begin(c *connState, r *messages.Request, zxid messages.Zxid, code messages.ErrCode) (start int) {
	f.touch(c)
	o := &c.pending
	if o.Frames == nil {
		o.Frames = engine.TakeBuffer()
	}
	o.Frames, start = jute.BeginFrame(o.Frames)
	xid := r.Xid
	if r.Op == messages.OpPing {
		xid = messages.XidPing
	}
	if f.large != nil && f.large.overtaking {
		zxid = f.large.before
	}
	header := jute.ReplyHeader{Xid: xid, Zxid: zxid}
	if code != messages.ErrOK {
		header.Err = f.clientCode(c, r, code)
	}
	o.Frames = jute.AppendReplyHeader(o.Frames, header)
	if code != messages.ErrOK {
		f.appendFailure(c, r, header.Err)
	}
	if code == messages.ErrMarshalling {
		f.metrics.BadRecords.Inc()
	}
	f.ops.answered(r.Op, code)
	o.Last, o.Op, o.Xid = zxid, r.Op, xid
	f.lent, f.partEnds = 0, nil
	if f.values != nil {
		f.values.Begin()
	}
	return start
}

// lend puts data into the reply in hand without copying it. own is true if the data is not part of the tree.
func (f *Processor) lend(c *connState, data []byte, own bool) {
	o := &c.pending
	o.Pieces = append(o.Pieces, messages.Piece{At: len(o.Frames), Data: data, Own: own})
	f.lent += len(data)
}

// end completes the reply that begins at start.
func (f *Processor) end(c *connState, r *messages.Request, start int) {
	o := &c.pending
	o.Frames = jute.EndFrame(o.Frames, start)
	cost := len(o.Frames) - start
	if observe := f.metrics.PathObserver.Load(); observe != nil {
		f.observeReply(*observe, r, cost+f.lent)
	}
	if f.lent > 0 {
		binary.BigEndian.PutUint32(o.Frames[start:], uint32(cost-4+f.lent))
		cost += f.lent / lentShare
	}
	o.Replies++
	f.replies++
	f.spend(c, cost)
	if f.shown != nil {
		if f.values != nil {
			f.values.End(o, start)
		}
		frame := f.shownFrame(o, r, start)
		if f.long.running != nil {
			setZxid(frame, f.tree.LastZxid())
		}
		f.shown.See(r, frame, f.now)
	}
	if r.Received == 0 {
		return
	}
	latency := max(f.now-r.Received, 0)
	o.Latency += latency
	o.Oldest = max(o.Oldest, latency)
	if r.Op.IsWrite() {
		f.updates = append(f.updates, latency)
	} else {
		f.reads = append(f.reads, latency)
	}
}

// header answers with a header alone.
func (f *Processor) header(c *connState, r *messages.Request, zxid messages.Zxid, code messages.ErrCode) {
	f.end(c, r, f.begin(c, r, zxid, code))
}

func (f *Processor) touch(c *connState) {
	if !c.dirty {
		c.dirty = true
		f.dirty = append(f.dirty, c)
	}
}

// closeAfter ends the connection once everything up to here has been written.
func (f *Processor) closeAfter(c *connState) {
	f.touch(c)
	c.pending.Close = true
	c.closed = true
}

// After flushAbove replies, or such a cost, the replies are sent although more requests wait: clients needn't wait for the end
// of a long queue.
const (
	flushAbove = 512
	flushCost  = 4 << 20
)

// Full tells whether there are enough replies to be sent.
func (f *Processor) Full() bool { return f.replies >= flushAbove || f.cost >= flushCost }

// Flush returns what is to be sent: first each connection's frames, then which transactions were applied, and last the ends
// of sessions, so that a client that closes its session is answered before its connection is closed.
func (f *Processor) Flush() messages.Outbox {
	out := f.out
	f.out = nil
	if f.shown != nil {
		out = f.shown.Flush(out)
	}
	kept := f.dirty[:0]
	for i, c := range f.dirty {
		if f.dirty[i] = nil; f.collectsEvents(c) {
			kept = append(kept, c)
			continue
		}
		o := c.pending
		o.Conn, o.Report = c.id, c.flow.report()
		out = out.To(messages.SlotConn, &o)
		c.pending = messages.Output{}
		c.dirty = false
	}
	f.dirty = kept
	out = f.tellApplied(out)
	f.measure()
	out = append(out, f.after...)
	f.after = nil
	return out
}

// tellApplied tells prep of transactions at once, and the snapshotter when there are enough of them.
func (f *Processor) tellApplied(out messages.Outbox) messages.Outbox {
	if f.applied.Count == 0 {
		return out
	}
	a := f.applied
	f.applied = messages.Applied{}
	out = out.To(messages.SlotApplied, &a)
	g := &f.grown
	g.Zxid, g.Count, g.Bytes = a.Zxid, g.Count+a.Count, g.Bytes+a.Bytes
	g.Operations += a.Operations
	if g.Operations < f.growth.Count && g.Bytes < f.growth.Bytes {
		return out
	}
	grown := *g
	*g = messages.Applied{}
	return out.To(messages.SlotSnap, &grown)
}

// Sent takes back what Flush has returned, when all of it has been sent.
func (f *Processor) Sent(out messages.Outbox) {
	if f.out == nil {
		f.out = out.Reuse()
	}
}

func (f *Processor) measure() {
	f.metrics.PacketsSent.Add(int64(f.replies))
	f.replies, f.cost = 0, 0
	f.ops.flush(&f.metrics.Ops)
	f.nsReads.flush()
	f.nsWrites.flush()
	if len(f.reads) > 0 {
		f.metrics.Latency.ObserveAll(f.reads)
		f.metrics.ReadLatency.ObserveAll(f.reads)
		f.reads = f.reads[:0]
	}
	if len(f.updates) > 0 {
		f.metrics.Latency.ObserveAll(f.updates)
		f.metrics.UpdateLatency.ObserveAll(f.updates)
		f.updates = f.updates[:0]
	}
}

// WatchReport lists who watches what, for operators. sessionOf tells which session a connection serves.
func (f *Processor) WatchReport(list bool, sessionOf func(messages.ConnID) messages.SessionID) *messages.WatchReport {
	return watchReport(f.watches, list, sessionOf)
}
