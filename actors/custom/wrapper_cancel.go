package custom

import (
	"iter"
	"slices"
)

// An item can leave the wrapper before the stage has released it; see actor_abandon.go. The wrapper then keeps a copy that is marked as
// sent, because the stage still works on the item and will release it. The copy has an ordering key of its own, so that no later entry of
// the session waits for it. Its result is discarded.

// line yields the entries of a key that are not ready to be forwarded, in arrival order, and whether the stage has yet to receive each.
func (w *wrapper) line(key uint64) iter.Seq2[*entry, bool] {
	return func(yield func(*entry, bool) bool) {
		for i, list := range [...][]entry{w.kept[key], w.flight, w.own, w.turns.lines[key], w.backlog} {
			for j := range list {
				if list[j].key == key && !yield(&list[j], i >= 2) {
					return
				}
			}
		}
	}
}

// detach marks an entry as sent. Entries that are detached together keep their order among themselves. The key is not a session ID.
func (w *wrapper) detach(e *entry) {
	e.sent, e.own, e.key = true, false, ^w.detachments
	w.detached++
}

// inform gives the stage the end of a session that has already been forwarded, unless too many entries are waiting.
func (w *wrapper) inform(e entry) {
	if w.waiting() < MostHeld {
		w.detachments++
		w.detach(&e)
		w.take(e)
	}
}

// cancel removes and returns the entries of a key, in arrival order. The entries that are ready to be forwarded must have been flushed.
func (w *wrapper) cancel(key uint64) (all []entry) {
	var ends []entry
	for e, waiting := range w.line(key) {
		if all = append(all, *e); !waiting {
			continue
		}
		if w.waitingBytes -= int(e.size); e.pending() && e.item.endsSession() {
			ends = append(ends, *e)
		}
	}
	w.detachments++
	kept := w.kept[key]
	delete(w.kept, key)
	for _, e := range kept {
		delete(w.keyOf, e.n)
		if w.keptBytes -= int(e.size); e.pending() {
			w.open--
			w.detach(&e)
			w.keep(e)
		}
	}
	for i := range w.flight {
		if w.flight[i].key == key {
			w.detach(&w.flight[i])
		}
	}
	if t := &w.turns; len(t.lines[key]) > 0 {
		t.n -= len(t.lines[key])
		t.order = slices.DeleteFunc(t.order, func(k uint64) bool { return k == key })
		delete(t.lines, key)
	}
	hasKey := func(e entry) bool { return e.key == key }
	w.own, w.backlog = slices.DeleteFunc(w.own, hasKey), slices.DeleteFunc(w.backlog, hasKey)
	for _, e := range ends {
		w.inform(e)
	}
	return all
}

// dropWaiting removes and returns the entries that the stage has not received and for which drop returns true. It calls drop for the
// entries of each key in arrival order. Once drop has returned true for a key, it must do so for the key's later entries.
func (w *wrapper) dropWaiting(drop func(*entry) bool) (dropped []entry) {
	remove := func(e entry) bool {
		if !drop(&e) {
			return false
		}
		dropped = append(dropped, e)
		w.waitingBytes -= int(e.size)
		return true
	}
	t := &w.turns
	t.order = slices.DeleteFunc(t.order, func(key uint64) bool {
		t.lines[key] = slices.DeleteFunc(t.lines[key], remove)
		if len(t.lines[key]) > 0 {
			return false
		}
		delete(t.lines, key)
		return true
	})
	t.n -= len(dropped)
	w.backlog = slices.DeleteFunc(w.backlog, remove)
	return dropped
}

// dropSent removes the entries that have been forwarded before.
func (w *wrapper) dropSent(out []entry) []entry {
	n := len(out)
	out = slices.DeleteFunc(out, func(e entry) bool { return e.sent })
	w.detached -= n - len(out)
	return out
}
