package final

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// applier applies transactions to the tree, fires their watches and replies to their clients.
type applier struct {
	*environment
	conns    *connTable
	replies  *encoder
	notifier *notifier
	compare  stage.TreeComparison // with the ZooKeeper that this server follows; nil if it follows none

	large    *largeTxn   // nil unless a transaction is being applied in steps
	result   tree.Result // of the current transaction
	nsWrites namespaces

	applied messages.Applied // since the last flush
	grown   messages.Applied // since the last message to the snapshotter
	growth  messages.Applied // the minimum for such a message, which wakes a thread
}

// apply changes the tree, fires watches and replies to the client, in this order. The hint is for the transaction's path.
func (ap *applier) apply(d *messages.Delivery, hint tree.Hint) error {
	p := d.Proposal
	if ap.compare != nil {
		ap.compare.Before(&p.Header, p.Body)
	}
	ap.tree.Expect(hint)
	if err := ap.tree.Apply(&p.Header, p.Body, &ap.result); err != nil {
		return err
	}
	if ap.compare != nil {
		if err := ap.compare.After(); err != nil {
			return differsError{err}
		}
	}
	ap.afterApply(d)
	return nil
}

// finishLarge reports the large transaction after its last step, or returns the error with which it has failed.
func (ap *applier) finishLarge(d *messages.Delivery) (err error) {
	ap.result, err = ap.large.Result()
	if err != nil {
		return err
	}
	ap.afterApply(d)
	ap.result = tree.Result{} // it is too large to be reused
	return nil
}

// afterApply reports the transaction whose outcome is in ap.result.
func (ap *applier) afterApply(d *messages.Delivery) {
	p := d.Proposal
	ap.applied.Zxid = p.Header.Zxid
	ap.applied.Count++
	ap.applied.Operations += int64(max(len(ap.result.Changes), 1))
	ap.applied.Bytes += int64(len(p.Encoded))
	ap.countWritten(p.Body)
	if r := &ap.result; r.TTLCreated+r.TTLDeleted > 0 {
		ap.metrics.TTLNodesCreated.Add(r.TTLCreated)
		ap.metrics.TTLNodesDeleted.Add(r.TTLDeleted)
	}
	ap.fire()
	ap.sessionChanges(d)
	if d.Request.Conn == 0 {
		return
	}
	if ap.large != nil && d.Request.Op == messages.OpMulti {
		ap.encodeResults(&d.Request)
	}
	if c := ap.conns.of(&d.Request); c != nil {
		if ap.replies.shown != nil {
			ap.replies.shown.Txn = p
		}
		ap.answer(c, &d.Request, p)
		if ap.replies.shown != nil {
			ap.replies.shown.Txn = nil
		}
	}
}

// differsError indicates that this server's tree differs from that of the ZooKeeper that it follows.
type differsError struct{ error }

// fire queues the watch events of all changes in their order.
func (ap *applier) fire() {
	if ap.notifier.table.All() == 0 {
		return
	}
	for i := range ap.result.Changes {
		events := ap.notifier.fire(&ap.result.Changes[i])
		ap.worked(1 + events/eventsPerOperation)
	}
}

// flush appends the messages about the applied transactions. Prep receives one immediately, and the snapshotter when there are enough.
func (ap *applier) flush(out messages.Outbox) messages.Outbox {
	ap.nsWrites.flush()
	if ap.applied.Count == 0 {
		return out
	}
	applied := ap.applied
	ap.applied = messages.Applied{}
	out = out.To(messages.SlotApplied, &applied)
	ap.grown.Zxid = applied.Zxid
	ap.grown.Count += applied.Count
	ap.grown.Bytes += applied.Bytes
	ap.grown.Operations += applied.Operations
	if ap.grown.Operations < ap.growth.Count && ap.grown.Bytes < ap.growth.Bytes {
		return out
	}
	grown := ap.grown
	ap.grown = messages.Applied{}
	return out.To(messages.SlotSnap, &grown)
}

func (ap *applier) sessionChanges(d *messages.Delivery) {
	if s := ap.result.Session; s.Session != 0 {
		ap.replies.after = ap.replies.after.To(messages.SlotSessions, &messages.SessionOpened{Session: s.Session, Timeout: s.Timeout})
	}
	if id := ap.result.Closed; id != 0 {
		closed := &messages.SessionClosed{Session: id}
		ap.replies.after = ap.replies.after.To(messages.SlotSessions, closed).To(messages.SlotRequest, closed)
		ap.noteEnd(d)
	}
}

// noteEnd reports a transaction that has ended a session. The server's own requests have neither an xid nor a request id.
func (ap *applier) noteEnd(d *messages.Delivery) {
	p := d.Proposal
	e := engine.ClientEvent{Kind: engine.SessionEnded, Session: p.Header.Session, Conn: d.Request.Conn}
	if txn, ok := p.Body.(*messages.CloseSessionTxn); ok {
		e.Paths = txn.Paths
	}
	if p.Header.Xid != 0 || p.Ticket != 0 {
		e.Reason = messages.EndClosed
	}
	if e.Conn != 0 {
		ap.metrics.SessionsEnded[messages.EndClosed].Inc()
	}
	ap.metrics.Notify(e)
}

func (ap *applier) answer(c *connState, r *messages.Request, p *messages.Proposal) {
	defer ap.replies.closeOnPanic(c, r, markOf(c))
	if t, ok := p.Body.(*messages.CreateSessionTxn); ok {
		ap.replies.ops.answered(messages.OpCreateSession, messages.ErrOK)
		ap.replies.send(messages.SlotConn, &messages.SessionReady{
			Conn: c.id, Session: r.Session, Timeout: t.Timeout, Password: t.Password,
		})
		return
	}
	start := ap.replies.begin(c, r, p.Header.Zxid, messages.ErrOK)
	o := &c.pending
	switch r.Op.Base() {
	case messages.OpCreate:
		o.Frames = jute.AppendString(o.Frames, ap.result.Path)
		if r.Op != messages.OpCreate {
			o.Frames = jute.AppendStat(o.Frames, &ap.result.Stat)
		}
	case messages.OpCreateIfNotExists:
		o.Frames = jute.AppendString(o.Frames, jute.PeekPath(r.Body))
	case messages.OpSetData, messages.OpSetACL:
		o.Frames = jute.AppendStat(o.Frames, &ap.result.Stat)
	case messages.OpPut:
		d := jute.NewDecoder(r.Body)
		if n, ok := ap.tree.LookupString(d.String()); ok {
			stat := n.Stat()
			o.Frames = jute.AppendStat(o.Frames, &stat)
		}
	case messages.OpReconfig:
		if t, ok := p.Body.(*messages.SetDataTxn); ok {
			data, stat := ap.replies.shownConfig(c, t.Data), ap.result.Stat
			stat.DataLength = int32(len(data))
			o.Frames = jute.AppendStat(jute.AppendBuffer(o.Frames, data), &stat)
		}
	case messages.OpMulti:
		if ap.large != nil {
			ap.replies.lend(c, ap.large.results, true)
		} else {
			o.Frames = ap.appendMulti(o.Frames, r)
		}
	}
	ap.replies.end(c, r, start)
	if r.Op == messages.OpCloseSession {
		ap.replies.closeAfter(c, messages.EndClosed)
	}
}

func (ap *applier) appendMulti(dst []byte, r *messages.Request) []byte {
	if isKeeperMulti(r) {
		return ap.appendKeeperMulti(dst, r)
	}
	for i := range ap.result.Ops {
		res := multiResult(&ap.result.Ops[i])
		dst = res.Append(dst)
	}
	return jute.AppendMultiEnd(dst)
}

// resultOverhead is the size of a result's header and of one integer: an error code, or the length of a path.
const resultOverhead = 9 + 4

// encodeResults encodes the results of a large multi while reads continue. It uses a buffer of its own, because the client's pings are
// answered meanwhile.
func (ap *applier) encodeResults(r *messages.Request) {
	c := ap.conns.record(r.Conn)
	if c == nil || c.closed {
		return
	}
	defer func() { // like closeOnPanic
		if reason := recover(); reason != nil {
			ap.panicked(r, reason)
			ap.replies.closeAfter(c, messages.EndServerError)
		}
	}()
	l := ap.large
	l.aside(func() { l.results = ap.appendMulti(make([]byte, 0, resultsSize(ap.result.Ops)), r) })
}

// resultsSize estimates the size of the encoded results of a multi.
func resultsSize(ops []tree.OpResult) int {
	size := resultOverhead
	for i := range ops {
		op := &ops[i]
		if size += resultOverhead; op.Op.Base() == messages.OpCreate {
			size += len(op.Path)
		}
		if op.Op != messages.OpCreate && op.Stat.Mzxid != 0 {
			size += jute.StatSize
		}
	}
	return size
}

func multiResult(op *tree.OpResult) jute.MultiResult {
	res := jute.MultiResult{Op: op.Op, Path: op.Path, Stat: op.Stat}
	if op.Op != messages.OpCreate && op.Op.Base() == messages.OpCreate {
		res.Op = messages.OpCreate2
	}
	return res
}
