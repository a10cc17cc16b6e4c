package final

import (
	"encoding/binary"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// DirectReads answers reads on the connection's own goroutine, from the tree as the final stage has published it. A read that has
// nothing to wait for therefore passes through no mailbox, and reads scale with the number of CPUs.
//
// A client sees the same results as if the final stage had answered:
//
//   - Its earlier requests have already been answered. The connection ensures this.
//   - A watch event arrives before any reply that shows the newer data. No read is answered here between the final stage changing the
//     tree and sending the events, or while the connection has unprocessed messages, including those that are passing custom stages.
//   - Requests that set a watch, modify the tree or wait for the leader go through the pipeline. So do reads that a custom stage needs,
//     long reads, reads of /zookeeper/config, and reads that can show the virtual nodes at /keeper.
type DirectReads struct {
	tree    *tree.Shared
	clock   engine.Clock
	metrics *engine.Metrics
	// `unsettled` is true while the tree has changes whose watch events have not been sent. It is set under the tree's write lock.
	unsettled atomic.Bool
	closed    atomic.Bool // the tree is inconsistent, or the final stage has stopped
	readers   sync.Pool
	lists     *listCache
	stepSize  atomic.Int64 // of the final stage
	excluded  atomic.Pointer[exclusion]
}

// exclusion reports whether a read must go through the pipeline although the tree could answer it.
type exclusion = func(*messages.Request) bool

// NewDirectReads returns the DirectReads of one pipeline, shared by its final stage and its connections.
func NewDirectReads(t *tree.Shared, reg *auth.Registry, rt *engine.Runtime) *DirectReads {
	d := &DirectReads{tree: t, clock: rt.Clock, metrics: rt.Metrics, lists: newListCache()}
	d.readers.New = func() any {
		env := &environment{tree: t.Own(), auth: reg, metrics: rt.Metrics}
		env.panicked = func(r *messages.Request, reason any) { rt.RequestPanicked("connection", r, reason) }
		rd := newReader(env, d.lists)
		return &directReader{reader: rd, estimator: newEstimator(rd), codecs: custom.NewCodecGuard(nil)}
	}
	return d
}

// Exclude leaves the reads for which `needed` returns true to the pipeline. It replaces the previous exclusion; nil excludes no read.
func (d *DirectReads) Exclude(needed func(*messages.Request) bool) {
	if needed == nil {
		d.excluded.Store(nil)
	} else {
		d.excluded.Store(&needed)
	}
}

// directReader answers the reads of one connection at a time.
type directReader struct {
	reader    *reader
	estimator estimator
	codecs    func(*tree.Tree, *messages.Request) *messages.Rejection // finds the reads of all encoded values
	state     connState
	items     []messages.Request
	n         int
}

// Answer answers as many requests from the start of a connection's batch as it can. It returns how many it answered, and their replies.
// The upToDate callback reports whether the connection has processed all its messages.
func (d *DirectReads) Answer(items []messages.Request, upToDate func() bool) (n int, out messages.Output) {
	if !direct(&items[0]) || d.closed.Load() {
		return 0, out
	}
	if excluded := d.excluded.Load(); excluded != nil {
		if items = before(items, *excluded); len(items) == 0 {
			return 0, out
		}
	}
	r := d.readers.Get().(*directReader)
	began := d.clock.MonoUs()
	r.reader.replies.now, r.reader.stepSize, r.items, r.n = began, int(d.stepSize.Load()), items, 0
	d.tree.Peek(func(t *tree.Tree) { // the tree is unsettled throughout a large transaction
		if !d.unsettled.Load() && !d.closed.Load() && upToDate() {
			r.answer(t)
		}
	})
	if n = r.n; n > 0 {
		out = r.take()
		d.measure(r.reader, int64(n), d.clock.MonoUs()-began)
	}
	r.items = nil
	d.readers.Put(r)
	return n, out
}

// `before` returns the requests that precede the first excluded one.
func before(items []messages.Request, excluded exclusion) []messages.Request {
	for i := range items {
		if excluded(&items[i]) {
			return items[:i]
		}
	}
	return items
}

// `answer` answers requests until it reaches one that must go through the pipeline, or until enough output for the client has
// accumulated.
func (r *directReader) answer(t *tree.Tree) {
	var hints tree.Hints
	for ; r.n < len(r.items) && r.n < flushAbove && r.state.flow.cost < window; r.n++ {
		q := &r.items[r.n]
		if (r.n > 0 && !direct(q)) || r.codecs(t, q) != nil { // Answer has checked the first request
			return
		}
		if next := r.items[r.n:]; r.n%tree.PrefetchGroup == 0 {
			hints = t.Prefetch(len(next), func(i int) string { return jute.PeekPath(next[i].Body) })
		}
		r.reader.hint = hints[r.n%tree.PrefetchGroup]
		if r.estimator.isLong(q, true) {
			return
		}
		r.reader.answer(&r.state, q)
	}
}

// take returns the replies.
func (r *directReader) take() messages.Output {
	out := r.state.pending
	out.Conn = r.items[0].Conn
	r.state = connState{}
	enc := r.reader.replies
	clear(enc.dirty)
	enc.dirty = enc.dirty[:0]
	return out
}

// measure records the same read metrics as the commit processor and the final stage.
func (d *DirectReads) measure(rd *reader, n, took int64) {
	d.metrics.ReadsPassed.Observe(n, 1)
	d.metrics.ReadCommitTime.Observe(0, n)
	d.metrics.ReadFinalTime.Share(took, n)
	rd.nsReads.flush()
	rd.replies.measure()
}

// `direct` reports whether a request can be answered from the tree alone.
func direct(r *messages.Request) bool {
	if r.Fresh {
		return false
	}
	switch r.Op {
	case messages.OpPing:
		return true
	case messages.OpGetACL:
		return !dependsOnClient(r)
	case messages.OpGetData, messages.OpExists, messages.OpGetChildren, messages.OpGetChildren2:
		return !watches(r.Body) && !dependsOnClient(r)
	}
	return false
}

// dependsOnClient reports whether the result of a read can differ between kinds of clients.
func dependsOnClient(r *messages.Request) bool {
	path := jute.PeekPath(r.Body)
	return path == messages.ConfigPath || involvesVirtual(r, path)
}

// `watches` reports whether the watch flag, which comes after the path in the request, is set. It returns true for a
// malformed request.
func watches(body []byte) bool {
	if len(body) < 4 {
		return true
	}
	flag := 4 + max(int64(int32(binary.BigEndian.Uint32(body))), 0)
	return flag >= int64(len(body)) || body[flag] != 0
}

// unsettle is called under the tree's write lock, before the tree changes.
func (d *DirectReads) unsettle() {
	if d != nil {
		d.unsettled.Store(true)
	}
}

// settle is called after all watch events for the changes have been sent.
func (d *DirectReads) settle() {
	if d != nil {
		d.unsettled.Store(false)
	}
}

// close disables direct reads permanently.
func (d *DirectReads) close() {
	if d != nil {
		d.closed.Store(true)
	}
}
