package custom

import "slices"

// Items wait in the wrapper until the stage has capacity for them. No deadline runs there. The wrapper needs no limit of its own: a
// connection stops reading while too many of its requests are unanswered, those of a closed connection are abandoned (actor_abandon.go),
// its replies are limited (actor_reply_closed.go), and AfterCommit leaves its backlog in the log.

// maxHeldBytes is the size of the items in a stage from which it receives no further item.
const maxHeldBytes = 32 << 20

// One session or connection may occupy only a share of the stage, so that it cannot block the others.
const (
	shareBytes = maxHeldBytes / 4
	shareItems = MostHeld / 2
)

// size returns the number of bytes that an item keeps in memory, apart from a small constant.
func (i *Item) size() (n int32) {
	if i.request != nil {
		n = int32(len(i.request.Body))
	}
	if i.txn != nil {
		n = max(n, int32(len(i.txn.Encoded)))
	}
	if i.reply != nil {
		if n += i.reply.size; i.reply.values != nil {
			n += int32(i.reply.values.Size)
		}
	}
	return n
}

// turns holds the waiting entries by ordering key while the stage is the bottleneck, so that a burst of one session does not starve the
// others. Each line starts with a pending item.
type turns struct {
	lines map[uint64][]entry
	order []uint64 // the keys of the lines; the first is next
	n     int      // number of entries
}

// waiting returns the number of entries that the stage has not received.
func (w *wrapper) waiting() int { return len(w.backlog) + len(w.own) + w.turns.n }

// capacity returns how many more items the stage may hold. Released items that wait for an earlier one count only towards MostHeld.
func (w *wrapper) capacity() int {
	n := MostHeld - len(w.keyOf)
	if w.concurrency == 0 {
		return n
	}
	working := w.open
	if w.watch.late != 0 {
		working++
	}
	return min(n, w.concurrency-working)
}

// dequeue removes and returns the entries of the next batch. It keeps the arrival order unless items must wait for the stage.
//
// The stage's own requests need no capacity, because the items that occupy it may be waiting for their results.
func (w *wrapper) dequeue(now int64) (flight []entry) {
	if len(w.own) > 0 {
		n := min(len(w.own), w.pace.batchSize(now, w.limit))
		flight, w.own = w.own[:n:n], w.own[n:]
		return flight
	}
	capacity := w.capacity()
	items := min(capacity, w.pace.batchSize(now, w.limit))
	if w.window > 0 {
		items = w.fitWindow(items)
	}
	n := w.fitting(items)
	contended := w.pace.slow || n < len(w.backlog) && (n < items || items == capacity) || w.mayExceedShare(n)
	switch {
	case w.window == 0 && (w.turns.n > 0 || contended):
		w.sortIntoTurns()
		return w.takeTurns(items)
	case n == len(w.backlog):
		flight, w.backlog = w.backlog, nil // the full capacity is kept for reuse
	case n > 0:
		flight, w.backlog = w.backlog[:n:n], w.backlog[n:]
	}
	return flight
}

// mayExceedShare reports whether n more items could give one key more than its share.
func (w *wrapper) mayExceedShare(n int) bool {
	return w.shared && (w.keptBytes+w.waitingBytes > shareBytes || len(w.keyOf)+n > shareItems)
}

// usage is the part of the stage that one key occupies.
type usage struct{ items, bytes int }

// claim adds an entry to the usage of its key, unless the key already has its share. used caches the usage during one batch.
func (w *wrapper) claim(used map[uint64]usage, e *entry) bool {
	u, known := used[e.key]
	if !known {
		line := w.kept[e.key]
		for i := range line {
			if line[i].msg == nil {
				u.items, u.bytes = u.items+1, u.bytes+int(line[i].size)
			}
		}
	}
	fits := u.items < shareItems && u.bytes < shareBytes
	if fits {
		u.items, u.bytes = u.items+1, u.bytes+int(e.size)
	}
	used[e.key] = u
	return fits
}

// fitting returns how many entries from the start of the backlog fit into a batch with the given number of items.
func (w *wrapper) fitting(items int) int {
	if len(w.backlog) <= items && w.keptBytes+w.waitingBytes < maxHeldBytes {
		return len(w.backlog)
	}
	size := w.keptBytes
	for i := range w.backlog {
		if e := &w.backlog[i]; e.pending() {
			if items <= 0 || size >= maxHeldBytes {
				return i
			}
			items, size = items-1, size+int(e.size)
		}
	}
	return len(w.backlog)
}

// sortIntoTurns empties the backlog. An entry that the stage does not receive then waits only for the items of its own key.
func (w *wrapper) sortIntoTurns() {
	t := &w.turns
	if t.lines == nil {
		t.lines = map[uint64][]entry{}
	}
	for _, e := range w.backlog {
		line := t.lines[e.key]
		if len(line) == 0 {
			if !e.pending() {
				w.waitingBytes -= int(e.size)
				w.keep(e)
				continue
			}
			t.order = append(t.order, e.key)
		}
		t.lines[e.key] = append(line, e)
		t.n++
	}
	clear(w.backlog)
	w.backlog = w.backlog[:0]
}

// takeTurns removes one item from each line in turn, with the entries after it that the stage does not receive.
func (w *wrapper) takeTurns(items int) (flight []entry) {
	t := &w.turns
	var used map[uint64]usage
	if w.mayExceedShare(items) {
		used = map[uint64]usage{}
	}
	for size, skipped := w.keptBytes, 0; items > 0 && size < maxHeldBytes && skipped < len(t.order); {
		key := t.order[0]
		line, n := t.lines[key], 1
		if used != nil && !w.claim(used, &line[0]) {
			t.order, skipped = append(t.order[1:], key), skipped+1
			continue
		}
		items, skipped = items-1, 0
		for n < len(line) && !line[n].pending() {
			n++
		}
		flight, size = append(flight, line[:n]...), size+int(line[0].size)
		clear(line[:n])
		if t.order, t.n = t.order[1:], t.n-n; n == len(line) {
			delete(t.lines, key)
		} else {
			t.lines[key], t.order = line[n:], append(t.order, key)
		}
	}
	return flight
}

// requeue moves the entries of an instance that has ended, and all waiting ones, to the backlog in arrival order. It forwards the
// held entries that no longer wait for a pending item.
func (w *wrapper) requeue(held []entry) {
	var all []entry
	blocked := map[uint64]bool{}
	for _, e := range held {
		if e.sent && !e.item.endsSession() || !e.pending() && !blocked[e.key] {
			w.out = append(w.out, e)
			continue
		}
		blocked[e.key] = true
		all = append(all, e)
		w.waitingBytes += int(e.size)
	}
	for _, key := range w.turns.order {
		all = append(all, w.turns.lines[key]...)
	}
	w.backlog, w.own, w.turns = append(append(all, w.own...), w.backlog...), nil, turns{}
	for i := range w.backlog {
		w.backlog[i].own = false // no item of the next instance waits for it
	}
	slices.SortFunc(w.backlog, byArrival)
}

// skipEndedBatch lets the waiting transactions pass if the stage has just released one that ends their batch, because prep ignores their
// results (see Item.EndBatch). That does not apply to a second transaction of the same request.
func (w *wrapper) skipEndedBatch() {
	if w.waiting() == 0 {
		return
	}
	end := slices.IndexFunc(w.out, func(e entry) bool { return e.item.endsBatch })
	if end < 0 {
		return
	}
	w.requeue(nil)
	for i := range w.backlog {
		if e := &w.backlog[i]; e.pending() && e.item.sent() != w.out[end].item.sent() {
			e.done = true
		}
	}
}

// pace sizes the batches of a Stage so that a call to Handle takes about the stage's limit at most, even if the stage blocks for each
// item. Like TCP's slow start, it starts small after an idle period and grows while full batches return in time.
type pace struct {
	on         bool  // false for an actor, which releases its items one by one
	perItem    bool  // the stage is a Codec, which gains nothing from a large batch, so a call takes about slowCallUs at most
	size       int   // maximum number of items in a batch
	items      int   // number of items in the current call, or 0 once the call has been measured
	returnedAt int64 // when the last call returned
	slow       bool  // the last call took so long that sessions should take turns
}

const (
	firstBatch = 16
	slowCallUs = 50_000

	maxCodecBatch = 32   // bounds the wait of other sessions when slow items follow quick ones
	codecTurnsUs  = 1000 // sessions take turns after a call that took this long
)

// batchSize returns the maximum number of items in the next batch.
func (p *pace) batchSize(now, limit int64) int {
	if !p.on {
		return maxBatch
	}
	if p.perItem {
		return max(p.size, 1)
	}
	if p.size == 0 || p.size > firstBatch && now-p.returnedAt > limit/checksPerLimit {
		p.size = firstBatch
	}
	return p.size
}

// returned measures the last call, unless that has been done.
func (p *pace) returned(now, since, limit int64) {
	if !p.on || p.items == 0 {
		return
	}
	took := now - since
	slow := took >= slowCallUs
	switch {
	case p.perItem:
		p.size, slow = min(p.items*slowCallUs/int(max(took, 1)), 2*max(p.size, 1), maxCodecBatch), took >= codecTurnsUs
	case took >= limit:
		p.size = max(p.items/2, 1)
	case p.items < p.size:
	case took < limit/2:
		p.size = min(2*p.size, maxBatch)
	default:
		p.size = min(p.size+p.size/8, maxBatch)
	}
	p.items, p.returnedAt, p.slow = 0, now, slow
}
