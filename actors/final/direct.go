package final

import (
	"encoding/binary"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// DirectReads answers reads where they come from, on the goroutine of the connection and from the tree as the final stage has
// published it. A read that has nothing to wait for so passes no mailbox, and reads scale with the processors.
//
// A client sees the same as if the final stage had answered:
//
//   - Its earlier requests have been answered; the connection makes sure of that.
//   - An event comes before any reply that shows the newer data. So nothing is answered between the moment in which the final
//     stage changes the tree and the one in which it has sent the events, nor while the connection has messages that it hasn't
//     read.
//   - What leaves a watch, changes something or waits for the leader takes the way through the stages.
type DirectReads struct {
	tree    *tree.Shared
	clock   engine.Clock
	metrics *engine.Metrics
	// unsettled says that the tree shows what its watchers haven't been told. It changes to true under the tree's write lock.
	unsettled atomic.Bool
	closed    atomic.Bool // the tree is wrong, or the final stage has stopped
	readers   sync.Pool
}

// NewDirectReads makes the direct reads of one pipeline, which its final stage and its connections share.
func NewDirectReads(t *tree.Shared, reg *auth.Registry, rt *engine.Runtime) *DirectReads {
	d := &DirectReads{tree: t, clock: rt.Clock, metrics: rt.Metrics}
	d.readers.New = func() any { return newReader(New(t.Own(), reg, rt.Metrics, nil)) }
	return d
}

// reader answers one connection at a time.
type reader struct {
	core  *Processor
	state connState
	items []messages.Request
	n     int
	read  func(*tree.Tree)
}

func newReader(core *Processor) *reader {
	r := &reader{core: core}
	r.read = r.answer // made once, as it would be an allocation each time
	return r
}

// Answer answers the first of a connection's requests, as many as it can, and returns how many and their replies. upToDate
// tells whether the connection has read all its messages.
func (d *DirectReads) Answer(items []messages.Request, upToDate func() bool) (n int, out messages.Output) {
	if !direct(&items[0]) || d.closed.Load() {
		return 0, out
	}
	r := d.readers.Get().(*reader)
	began := d.clock.MonoUs()
	r.core.now, r.items, r.n = began, items, 0
	d.tree.Read(func(t *tree.Tree) {
		if !d.unsettled.Load() && !d.closed.Load() && upToDate() {
			r.answer(t)
		}
	})
	if n = r.n; n > 0 {
		out = r.take()
		d.measure(r.core, int64(n), d.clock.MonoUs()-began)
	}
	r.items = nil
	d.readers.Put(r)
	return n, out
}

// answer answers requests until one has to take the other way, or until the client has enough to read.
func (r *reader) answer(t *tree.Tree) {
	var hints tree.Hints
	for ; r.n < len(r.items) && r.n < flushAbove && r.state.flow.cost < window; r.n++ {
		q := &r.items[r.n]
		if !direct(q) {
			return
		}
		if next := r.items[r.n:]; r.n%tree.PrefetchGroup == 0 {
			hints = t.Prefetch(len(next), func(i int) string { return jute.PeekPath(next[i].Body) })
		}
		r.core.hint = hints[r.n%tree.PrefetchGroup]
		r.core.answerRead(&r.state, q)
	}
}

// take returns the replies.
func (r *reader) take() messages.Output {
	out := r.state.pending
	out.Conn = r.items[0].Conn
	r.state = connState{}
	clear(r.core.dirty)
	r.core.dirty = r.core.dirty[:0]
	return out
}

// measure notes the reads as the commit processor and the final stage do.
func (d *DirectReads) measure(core *Processor, n, took int64) {
	d.metrics.ReadsPassed.Observe(n, 1)
	d.metrics.ReadCommitTime.Observe(0, n)
	d.metrics.ReadFinalTime.Share(took, n)
	core.measure()
}

// direct tells whether a request can be answered from the tree alone.
func direct(r *messages.Request) bool {
	if r.Fresh {
		return false
	}
	switch r.Op {
	case messages.OpPing, messages.OpGetACL:
		return true
	case messages.OpGetData, messages.OpExists, messages.OpGetChildren, messages.OpGetChildren2:
		return !watches(r.Body)
	}
	return false
}

// watches tells whether a request asks for a watch, which is said behind its path. A malformed one counts as if it did.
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

// settle is called when everybody has been told of the changes.
func (d *DirectReads) settle() {
	if d != nil {
		d.unsettled.Store(false)
	}
}

// close ends direct reads for good.
func (d *DirectReads) close() {
	if d != nil {
		d.closed.Store(true)
	}
}
