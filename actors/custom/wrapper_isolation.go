package custom

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// A panic does not show which of the stage's items caused it. The wrapper finds that item by giving the items to a new instance in smaller
// groups, so that the others need not fail. The window is the number of items that the stage may hold. Each panic halves it, and it
// doubles whenever the stage has released all its items. An item is the cause if the stage panics while it holds no other.
// The other items of that item's session are suspects, and wait behind those of other sessions until the search ends.

// causeReason is the reason for the rejection of an item that made its stage panic.
const causeReason = "the stage has failed on this request; the server's log has the stack"

// unreleased returns the number of items that the stage has not released, and the last of them among the given entries.
func unreleased(held []entry) (n int, last *entry) {
	for i := range held {
		if e := &held[i]; e.pending() {
			n, last = n+1, e
		}
	}
	return n, last
}

// soleClientItem returns the only unreleased item that is not a request of the stage itself, or nil.
func soleClientItem(held []entry) (only *entry) {
	for i := range held {
		if e := &held[i]; e.pending() && !e.own {
			if only != nil {
				return nil
			}
			only = e
		}
	}
	return only
}

// isolate handles a panic of a stage that holds items, and makes the wrapper wait for a new instance. If the stage held only one item,
// that item is forwarded with the given code, and isolate returns true. With confirm, that requires an earlier panic during the item's
// stay in the wrapper. Otherwise the items return to the backlog.
func (w *wrapper) isolate(now int64, code messages.ErrCode, confirm bool) (found bool) {
	held := w.takeHeld()
	n, cause := unreleased(held)
	if only := soleClientItem(held); n > 1 && only != nil { // the window cannot separate an item from the requests that are made for it
		n, cause, confirm = 1, only, true
	}
	if found = n == 1 && w.watch.late == 0 && (!confirm || cause.delayed); found { // the stage also holds a late item
		if w.suspects == nil {
			w.suspects = map[uint64]bool{}
		}
		w.suspects[cause.key] = true
		w.watch.causes++
		if !cause.item.housekeeping() && code != messages.ErrOK {
			cause.item.Reject(code, causeReason)
		}
		cause.done = true
	}
	w.requeue(held)
	for i := range w.backlog {
		w.backlog[i].delay(now)
	}
	w.postponeSuspects()
	w.window, w.windowUsed = max(n/2, 1), false
	w.start(now)
	return found
}

// postponeSuspects moves the entries of the suspects to the end of the backlog.
func (w *wrapper) postponeSuspects() {
	var last []entry
	w.backlog = slices.DeleteFunc(w.backlog, func(e entry) bool {
		if w.suspects[e.key] {
			last = append(last, e)
		}
		return w.suspects[e.key]
	})
	w.backlog = append(w.backlog, last...)
}

// delay records the first panic that makes an entry wait.
func (e *entry) delay(now int64) {
	if !e.delayed {
		e.delayed, e.delayedAt = true, now
	}
}

// delayedFor returns how long panics have delayed the oldest entry since the stage last made progress, in microseconds.
func (w *wrapper) delayedFor(now int64) (longest int64) {
	note := func(line []entry) {
		if len(line) > 0 && line[0].delayed {
			longest = max(longest, now-max(line[0].delayedAt, w.watch.progressAt))
		}
	}
	for _, line := range w.kept { // computes a maximum, so map order does not matter
		note(line)
	}
	note(w.flight)
	note(w.backlog)
	return longest
}

// isolating reports whether items that a panic has delayed are still in the wrapper.
func (w *wrapper) isolating() bool {
	return w.window > 0 && (w.windowUsed && w.held() > 0 || len(w.backlog) > 0 && w.backlog[0].delayed)
}

// fitWindow returns how many items the stage may receive now, if it has capacity for n.
func (w *wrapper) fitWindow(n int) int {
	if !w.isolating() {
		w.window, w.suspects = 0, nil
		return n
	}
	if w.held() > 0 {
		return 0
	}
	if w.windowUsed {
		w.window = min(2*w.window, maxBatch)
	}
	w.windowUsed = true
	return min(n, w.window)
}
