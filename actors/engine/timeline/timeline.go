package timeline

import (
	"slices"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/engine/metric"
	"github.com/troupekeeper/troupe/messages"
)

// Timeline holds the timing notes of one server. The zero value is ready to use and allocates its memory when the first batch is
// recorded.
type Timeline struct {
	// Parts summarizes the duration of each phase, in microseconds. It receives one value for each batch that the final stage applies. The
	// value comes from the batch's slowest write by a client of this server.
	Parts [Parts]metric.Summary

	notes   atomic.Pointer[notes]
	slowest slowest[Way]
	failed  slowest[Way] // a separate list, so that a burst of routine errors displaces no other write
	holds   slowest[Hold]
	now     applying
}

// notes holds the data recorded by the stages.
type notes struct {
	stages *[stages]ring // allocated separately: it has no pointers, so the garbage collector skips it
	writes [writesSize]write
	next   uint64 // next position in `writes`; used only by the final stage
	// `awaited` is indexed by connection number and holds the write whose reply that connection is about to send. Another connection that
	// maps to the same slot may overwrite the entry, in which case the breakdown of the earlier write is lost.
	awaited [awaitedSize]atomic.Pointer[write]
}

const (
	writesSize  = 1024
	awaitedSize = 256
)

// write is the slowest write of a batch. The final stage fills it in, the connection's loop completes it, and admin requests may read
// it concurrently.
type write struct {
	zxid, session, xid, op, made, received, replied atomic.Int64
	conn                                            atomic.Uint64
	path                                            atomic.Pointer[string] // nil if the write was not slow enough to be listed
}

// `applying` describes the batch that the final stage is applying.
type applying struct {
	write *write // nil if the batch has no write from a client of this server
	txn   messages.TxnBody
	last  messages.Zxid // 0 if the batch has no transaction
}

func (t *Timeline) memory() *notes {
	if n := t.notes.Load(); n != nil {
		return n
	}
	t.notes.CompareAndSwap(nil, &notes{stages: new([stages]ring)})
	return t.notes.Load()
}

// Note is called when a stage has finished a batch. It records the given time, which is in monotonic microseconds.
func (t *Timeline) Note(s Stage, batch []messages.Proposal, at int64) {
	if len(batch) > 0 && at != 0 {
		t.memory().stages[s].add(batch[len(batch)-1].Header.Zxid, at)
	}
}

// Synced records both the start and the end of an fsync.
func (t *Timeline) Synced(batch []messages.Proposal, began, ended int64) {
	t.Note(Syncing, batch, began)
	t.Note(Durable, batch, ended)
}

// Apply is called by the final stage before it applies a batch. Applied is called afterward.
func (t *Timeline) Apply(batch []messages.Delivery) {
	t.now = applying{}
	var slow *messages.Delivery
	for i := range batch {
		d := &batch[i]
		if d.Proposal == nil {
			continue
		}
		t.now.last = d.Proposal.Header.Zxid
		r := &d.Request
		if r.Received == 0 || r.Conn == 0 || r.Op == messages.OpCreateSession { // createSession has no ordinary reply
			continue
		}
		if slow == nil || r.Received < slow.Request.Received {
			slow = d
		}
	}
	if slow == nil {
		return
	}
	n, r, h := t.memory(), &slow.Request, &slow.Proposal.Header
	w := &n.writes[n.next%writesSize]
	n.next++
	w.zxid.Store(0) // marks the entry as invalid while it changes
	w.session.Store(int64(r.Session))
	w.xid.Store(int64(r.Xid))
	w.op.Store(int64(r.Op))
	w.made.Store(h.Made())
	w.received.Store(r.Received)
	w.replied.Store(0)
	w.path.Store(nil)
	w.conn.Store(uint64(r.Conn))
	w.zxid.Store(int64(h.Zxid))
	n.awaited[uint64(r.Conn)%awaitedSize].Store(w)
	t.now.write, t.now.txn = w, slow.Proposal.Body
}

// Applied is called after the batch has been applied to the tree. `clock` returns monotonic microseconds and is called only if the
// batch had a transaction.
func (t *Timeline) Applied(clock func() int64) {
	if t.now.last == 0 {
		return
	}
	at := clock()
	t.memory().stages[Applied].add(t.now.last, at)
	if w := t.now.write; w != nil && t.slowest.qualifies(at-w.received.Load()) {
		path := messages.TxnPath(t.now.txn)
		w.path.Store(&path)
	}
	t.now = applying{}
}

// Failed is called by the final stage for a write that has become no transaction, with the times at which its batch began and ended.
// describe is called only if the write is among the slowest. All time before the batch counts as the part Prep.
func (t *Timeline) Failed(r *messages.Request, code messages.ErrCode, began, ended int64, describe func() (path string, wallMs int64)) {
	if !t.failed.qualifies(ended - r.Received) {
		return
	}
	way := Way{Session: r.Session, Xid: r.Xid, Op: r.Op, Err: code}
	way.Path, way.Time = describe()
	way.fill(r.Received, [stages]int64{Committed: began, Applied: ended}, ended)
	addSlowest(&t.failed, way, failedKept)
}

// Replied is called by a connection that has written all its output to the socket. last is the zxid of the last reply.
func (t *Timeline) Replied(conn messages.ConnID, last uint64, clock func() int64) {
	n := t.notes.Load()
	if n == nil {
		return
	}
	place := &n.awaited[uint64(conn)%awaitedSize]
	w := place.Load()
	if w == nil || w.conn.Load() != uint64(conn) || uint64(w.zxid.Load()) > last || !place.CompareAndSwap(w, nil) {
		return
	}
	w.replied.Store(clock())
	way, ok := n.way(w)
	if !ok || !way.Whole {
		return
	}
	for i := range way.Parts {
		t.Parts[i].Observe(way.Parts[i], 1)
	}
	if path := w.path.Load(); path != nil {
		addSlowest(&t.slowest, way, SlowestKept)
	}
}

// `way` assembles the latency breakdown of a write. ok is false if the final stage is reusing the entry for another write.
func (n *notes) way(w *write) (way Way, ok bool) {
	zxid := w.zxid.Load()
	way = Way{
		Zxid: messages.Zxid(zxid), Session: messages.SessionID(w.session.Load()), Op: messages.OpCode(w.op.Load()), Time: w.made.Load(),
		Xid: int32(w.xid.Load()),
	}
	if path := w.path.Load(); path != nil {
		way.Path = *path
	}
	way.fill(w.received.Load(), n.points(way.Zxid), w.replied.Load())
	return way, zxid != 0 && w.zxid.Load() == zxid
}

func (n *notes) points(z messages.Zxid) (at [stages]int64) {
	for s := range n.stages {
		at[s] = n.stages[s].find(z)
	}
	return at
}

// Ways returns the latency breakdowns of the given transactions, in the same order. It omits transactions whose notes have been
// overwritten.
func (t *Timeline) Ways(zxids []messages.Zxid) (ways []Way) {
	n := t.notes.Load()
	if n == nil {
		return nil
	}
	whole := map[messages.Zxid]*write{}
	for i := range n.writes {
		whole[messages.Zxid(n.writes[i].zxid.Load())] = &n.writes[i]
	}
	for _, z := range zxids {
		if w := whole[z]; w != nil && z != 0 {
			if way, ok := n.way(w); ok {
				ways = append(ways, way)
				continue
			}
		}
		at := n.points(z)
		if way := (Way{Zxid: z}); at != [stages]int64{} {
			way.fill(0, at, 0)
			ways = append(ways, way)
		}
	}
	return ways
}

// Slowest returns the slowest writes of the last five to ten minutes, slowest first, provided that BeginPeriod is called every five
// minutes. Besides SlowestKept successful writes, it includes the slowest failed ones.
func (t *Timeline) Slowest() []Way {
	list := append(listSlowest(&t.slowest, SlowestKept), listSlowest(&t.failed, failedKept)...)
	slices.SortStableFunc(list, bySlowness)
	return list
}

// BeginPeriod starts a new period and discards data from before the previous one.
func (t *Timeline) BeginPeriod() {
	for i := range t.Parts {
		t.Parts[i].BeginPeriod()
	}
	t.slowest.beginPeriod()
	t.failed.beginPeriod()
	t.holds.beginPeriod()
}
