package custom

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// wrapper sits between the pipeline and a custom stage. It keeps the original of every item and gives the stage copies. The items that
// the stage returns only determine which originals continue and which are rejected. So whatever a stage does, its output is complete,
// in order and unchanged:
//
//   - The stage receives one batch at a time and never more items or bytes than it has capacity for (wrapper_queue.go).
//   - A returned item must be the oldest one with its ordering key. Depending on the hook point, the key is the session, the
//     connection, or the same for all items. Returning an item twice, out of order, or after a skipped item is a stage failure.
//   - An item that misses its deadline gets the stage's policy. A stage that finishes no item any more has failed (wrapper_timeout.go).
//   - After a failure, the stage's policy is applied, in order, to all items that it held and to all that arrive until a new instance
//     is running. After a panic, the wrapper can instead search for the item that caused it (wrapper_isolation.go).
type wrapper struct {
	policy      messages.ErrCode // error code for the items of a failed stage; ErrOK lets them pass
	concurrency int              // see Spec.Concurrency
	limit       int64            // see Spec.Limit; microseconds
	shared      bool             // the ordering keys are sessions or connections, and each gets only a share of the stage

	serials uint64 // a random number from which Item.serial counts, so that other wrappers and processes use other values

	now     int64 // when the current message arrived, in monotonic microseconds
	state   wrapperState
	last    uint64  // sequence number of the last entry
	backlog []entry // entries waiting for the stage, after those in turns
	own     []entry // the stage's own requests, which do not wait for capacity; see dequeue
	flight  []entry // the batch that the stage is handling
	busy    bool    // a call into the stage is in progress
	since   int64   // start of that call, in monotonic microseconds
	kept    map[uint64][]entry
	keyOf   map[uint64]uint64 // ordering key of each item that the stage holds, by sequence number
	out     []entry           // entries ready to be forwarded
	size    int               // size of the last batch, used to size the next one
	spare   []entry           // empty slice kept for reuse

	builtIn     bool        // see Spec.builtIn
	lostResults int         // not reported yet; see adopt
	report      func(error) // see wrapperActor.reportMistake

	turns turns
	pace  pace
	watch watch

	open         int // items in kept that the stage has not released
	keptBytes    int
	waitingBytes int // size of the entries in backlog, own and turns

	detached    int    // number of entries that are marked as sent; see wrapper_cancel.go
	detachments uint64 // numbers their ordering keys

	window     int             // maximum number of items in the stage after a panic; 0 means no such limit
	windowUsed bool            // the current instance has received items within the window
	suspects   map[uint64]bool // the keys of the items that have caused a panic during the search
}

type wrapperState uint8

const (
	stateStarting wrapperState = iota // new items wait for the stage
	stateUp
	stateFailed // the policy is applied to new items
	stateOff    // new items pass through: the stage does not run in this server's role
)

var stateNames = [...]string{"starting", "up", "failed", "off"}

// entry is either an item or a message that must keep its position among the items with the same ordering key.
type entry struct {
	item    Item
	msg     any // nil if the entry is an item
	n       uint64
	key     uint64
	entered int64 // when the wrapper received the item
	at      int64 // when the stage received the item
	size    int32 // see Item.size
	done    bool  // the item has its result, and waits for an earlier one
	own     bool  // the entry belongs to a session of the stage itself
	sent    bool  // the entry has been forwarded, and remains only for the stage; see wrapper_cancel.go

	delayed   bool  // the stage has panicked while the entry was in the wrapper
	delayedAt int64 // when that first happened

	// `from` and `index` identify the item's original message and its position in that message, so that items that arrived together can be
	// forwarded together.
	from  *messages.Requests
	index int
}

// pending reports whether the entry is an item that still needs a result from the stage.
func (e *entry) pending() bool { return e.msg == nil && !e.done }

const maxBatch = 1024

// MostHeld is the maximum number of items that a stage may hold. Further items wait in the wrapper.
const MostHeld = 8192

// take accepts an item or a message.
func (w *wrapper) take(e entry) {
	w.last++
	e.n, e.entered = w.last, w.now
	if e.msg == nil {
		e.item.seq, e.size = e.n, e.item.size()
		e.item.serial = w.serials + cmp.Or(e.item.serial, e.n)
	}
	switch {
	case w.state == stateOff, w.state == stateFailed:
		w.settle(e)
	case e.msg != nil && w.waiting()+len(w.flight)+len(w.kept) == 0:
		w.out = append(w.out, e)
	case e.own:
		w.own = append(w.own, e)
		w.waitingBytes += int(e.size)
	default:
		if w.backlog == nil {
			w.backlog, w.spare = w.spare, nil
		}
		if w.backlog == nil {
			w.backlog = make([]entry, 0, engine.BatchCap(w.size, 8))
		}
		w.backlog = append(w.backlog, e)
		w.waitingBytes += int(e.size)
	}
}

// settle forwards an entry without calling the stage, applying the policy if the stage has failed.
func (w *wrapper) settle(e entry) {
	if w.state == stateFailed && e.pending() {
		w.applyPolicy(&e, failedReason)
	}
	w.out = append(w.out, e)
}

func (w *wrapper) applyPolicy(e *entry, reason string) {
	if !e.item.housekeeping() {
		e.item.Reject(w.policy, reason)
	}
}

// next returns the next batch for the stage, or nil if the stage is busy or has no capacity, or if no items are waiting.
func (w *wrapper) next(now int64) []Item {
	if w.watch.progressed {
		w.watch.progressed, w.watch.progressAt = false, now
	}
	if w.state != stateUp || w.busy {
		return nil
	}
	w.pace.returned(now, w.since, w.limit)
	if w.waiting() == 0 {
		return nil
	}
	if w.flight = w.dequeue(now); len(w.flight) == 0 {
		return nil
	}
	w.size = len(w.flight)
	batch := make([]Item, 0, w.size)
	records := make([]calls, w.size)
	for i := range w.flight {
		e := &w.flight[i]
		w.waitingBytes -= int(e.size)
		if e.pending() {
			if e.at = now; w.concurrency > 0 {
				e.item.deadline = now + w.limit
			}
			batch = append(batch, w.lend(e.item, &records[i]))
		}
	}
	w.busy, w.since, w.pace.items = true, now, len(batch)
	return batch
}

// `handled` processes the items that the stage returned from a call to Handle.
func (w *wrapper) handled(items []Item) error {
	w.busy = false
	flight := w.flight
	w.flight = nil
	if len(w.kept) == 0 && w.releaseUnchanged(flight, items) {
		return nil
	}
	for _, e := range flight {
		w.keep(e)
	}
	return w.release(items)
}

// releaseUnchanged releases a batch that the stage returned in full and in order. This is the common case and needs no per-item
// bookkeeping.
func (w *wrapper) releaseUnchanged(flight []entry, items []Item) bool {
	n := 0
	for i := range flight {
		if !flight[i].pending() {
			continue
		}
		if n == len(items) || items[n].seq != flight[i].n {
			return false
		}
		n++
	}
	if n != len(items) {
		return false
	}
	n = 0
	for i := range flight {
		if flight[i].pending() {
			w.adopt(&flight[i], &items[n])
			w.watch.released(&flight[i])
			n++
		}
	}
	if len(w.out) == 0 {
		w.out = flight
	} else {
		w.out = append(w.out, flight...)
	}
	return true
}

// keep queues an entry under its ordering key, after the items that the stage already holds for that key.
func (w *wrapper) keep(e entry) {
	if !e.pending() && len(w.kept[e.key]) == 0 {
		w.out = append(w.out, e)
		return
	}
	if w.kept == nil {
		w.kept, w.keyOf = map[uint64][]entry{}, map[uint64]uint64{}
	}
	w.kept[e.key] = append(w.kept[e.key], e)
	if e.msg == nil {
		w.keyOf[e.n] = e.key
		w.keptBytes += int(e.size)
	}
	if e.pending() {
		w.open++
	}
}

// finish records that a kept item has its result. It forwards the entries of the item's key that no longer wait for an earlier item.
func (w *wrapper) finish(e *entry) {
	e.done = true
	w.open--
	key := e.key
	line, n := w.kept[key], 0
	for ; n < len(line) && !line[n].pending(); n++ {
		delete(w.keyOf, line[n].n)
		w.keptBytes -= int(line[n].size)
	}
	w.out = append(w.out, line[:n]...)
	if n == len(line) {
		delete(w.kept, key)
	} else if n > 0 {
		clear(line[:n]) // the array outlives these entries, and must not keep their data alive
		w.kept[key] = line[n:]
	}
}

// release processes items that the stage returns.
func (w *wrapper) release(items []Item) error {
	for i := range items {
		seq := items[i].seq
		key, ok := w.keyOf[seq]
		if !ok {
			return fmt.Errorf("the stage returned item %d twice, or never received it", seq)
		}
		line := w.kept[key]
		if line[0].n != seq {
			return fmt.Errorf("the stage returned item %d before the earlier item %d: items were reordered or skipped", seq, line[0].n)
		}
		w.adopt(&line[0], &items[i])
		w.watch.released(&line[0])
		w.finish(&line[0])
	}
	return nil
}

// fail applies settle to all held and waiting entries, in arrival order, and switches to the given state.
func (w *wrapper) fail(state wrapperState) {
	w.state, w.busy, w.window = state, false, 0
	w.watch, w.suspects = watch{}, nil
	w.requeue(w.takeHeld())
	all := w.backlog
	w.backlog, w.waitingBytes = nil, 0
	for _, e := range all {
		w.settle(e)
	}
}

// takeHeld removes and returns the entries that have left the backlog and are not ready to be forwarded, in arrival order.
func (w *wrapper) takeHeld() (all []entry) {
	for _, line := range w.kept { // sorted below
		all = append(all, line...)
	}
	all = append(all, w.flight...)
	slices.SortFunc(all, byArrival)
	w.kept, w.keyOf, w.flight, w.open, w.keptBytes = nil, nil, nil, 0, 0
	return all
}

func byArrival(a, b entry) int { return cmp.Compare(a.n, b.n) }

// start makes the wrapper wait for a new instance of the stage.
func (w *wrapper) start(now int64) {
	w.state, w.busy, w.since = stateStarting, true, now
	w.pace.items, w.watch.late = 0, 0
}

// started is called when the new instance is ready.
func (w *wrapper) started() { w.state, w.busy = stateUp, false }

// held returns the number of items that the stage holds.
func (w *wrapper) held() (n int) {
	for i := range w.flight {
		if w.flight[i].pending() {
			n++
		}
	}
	return n + len(w.keyOf)
}

// oldest returns the earlier of two times: when the stage received the oldest item that it still holds, and when its current call
// started. It returns 0 if the stage holds no item and no call is in progress.
func (w *wrapper) oldest() (since int64) {
	if w.busy {
		since = w.since
	}
	if e := w.front(); e != nil && (since == 0 || e.at < since) {
		since = e.at
	}
	return since
}

// flush returns the entries that are ready to be forwarded. The caller returns the slice afterward by calling reuse.
func (w *wrapper) flush() []entry {
	out := w.out
	if w.out = nil; w.detached > 0 {
		return w.dropSent(out)
	}
	return out
}

// reuse recycles the slice returned by flush, after all its entries have been sent.
func (w *wrapper) reuse(out []entry) {
	if cap(out) <= maxBatch && cap(out) > cap(w.spare) {
		clear(out)
		w.spare = out[:0]
	}
}
