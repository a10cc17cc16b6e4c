package custom

// A stage may queue items internally, even if it declares its concurrency: a pool that assigns items in turn does. Its oldest item
// therefore times out only when, for a whole limit, the stage has released none of the items that it received before that item or shortly
// after it. Later items do not count, because steady traffic would hide a lost item.
//
// Only the oldest item gets the policy. The others may be queued behind a blocked worker, so a new instance receives them again. If an item
// that has waited through one timeout times out itself, and the stage has released no such item in between, all overdue items get the
// policy together: they must not each wait for a full limit in turn. If the stage has released nothing at all, it is stuck.

// timeoutReason is the reason for the rejection of an item that has missed its deadline.
const timeoutReason = "the stage did not finish the request within its time limit"

// watch is the state for detecting timeouts. It needs no timer and no reading of the clock for an item. Times are monotonic microseconds.
type watch struct {
	front      uint64 // the oldest pending item at the last check
	horizon    int64  // the release of an item that was received after this time is not progress; 0 if every release is
	progressed bool   // there has been progress since progressAt was set
	progressAt int64

	mark     uint64 // the last entry that had arrived at the previous timeout
	alive    bool   // the stage has released an item since then
	advanced bool   // the stage has released an item up to mark since then

	late   uint64 // an item that has timed out and still occupies a worker of the current instance, or 0
	lateAt int64  // when it timed out

	causes int // items that have made the stage panic since it last released one
}

// released records that the stage has released an item.
func (c *watch) released(e *entry) {
	c.alive, c.causes = true, 0
	c.advanced = c.advanced || e.n <= c.mark
	c.progressed = c.progressed || c.horizon == 0 || e.at <= c.horizon
	if e.n == c.front {
		c.horizon = 0
	}
}

// timeout is the result of a check.
type timeout struct {
	since   int64 // the start of the wait that was too long; 0 if there is none
	stuck   bool  // the stage has failed; the wrapper has not changed
	items   int   // number of items that have got the policy
	replace bool  // the wrapper waits for a new instance
}

// front returns the pending item in kept that the stage received first, or nil.
func (w *wrapper) front() (first *entry) {
	for _, line := range w.kept { // computes a minimum, so map order does not matter
		if e := &line[0]; first == nil || e.at < first.at || e.at == first.at && e.n < first.n {
			first = e
		}
	}
	return first
}

// overdue returns the item that has missed its deadline and the start of its wait. The item is nil if a call is overdue that does not
// belong to one item, and since is 0 if nothing is.
func (w *wrapper) overdue(now int64) (e *entry, since int64) {
	if w.busy {
		n, only := unreleased(w.flight)
		switch took := now - w.since; {
		case n > 1 && took >= 2*w.limit, n == 0 && took >= w.limit: // see pace for the factor
			return nil, w.since
		case n == 1 && took >= w.limit:
			return only, w.since
		}
	}
	c := &w.watch
	if e = w.front(); e == nil {
		c.front, c.horizon = 0, 0
		return nil, 0
	}
	c.front, c.horizon = e.n, e.at+w.limit/checksPerLimit
	since, allowed := max(e.at, c.progressAt), w.limit
	if w.concurrency > 0 {
		allowed += w.limit / (2 * checksPerLimit) // a worker that waits for Env.Context gets to release its item first
	}
	if now-since < allowed {
		return nil, 0
	}
	return e, since
}

// expire applies the policy to overdue items. Without mayContinue, any timeout means that the stage is stuck.
func (w *wrapper) expire(now int64, mayContinue bool) (t timeout) {
	c := &w.watch
	e, since := w.overdue(now)
	switch {
	case since == 0 && (c.late == 0 || now-c.lateAt < w.limit):
		return t
	case since == 0: // the worker of the late item is lost
		return w.retry(now, timeout{since: c.lateAt - w.limit}, nil)
	case e == nil || !mayContinue:
		return timeout{since: since, stuck: true}
	case c.late != 0: // the item may be queued behind the late one
		return w.retry(now, timeout{since: since}, nil)
	case e.n <= c.mark && !c.alive:
		return timeout{since: since, stuck: true}
	}
	t.since = since
	first, all, mark := e.n, e.n <= c.mark && !c.advanced, c.mark
	c.mark, c.alive, c.advanced = w.last, false, false
	if all || w.pace.on || w.concurrency < 2 {
		return w.retry(now, t, func(e *entry) bool { return e.n == first || all && e.n <= mark && now-e.at >= w.limit })
	}
	// An actor with several workers keeps running, because this one may still finish.
	c.late, c.lateAt, t.items = first, now, 1
	w.applyPolicy(e, timeoutReason)
	w.finish(e)
	return t
}

// retry applies the policy to the held items for which expired returns true, and queues the others for a new instance. expired may be nil.
func (w *wrapper) retry(now int64, t timeout, expired func(*entry) bool) timeout {
	held := w.takeHeld()
	for i := range held {
		if e := &held[i]; e.pending() && expired != nil && expired(e) {
			w.applyPolicy(e, timeoutReason)
			e.done = true
			t.items++
		}
	}
	w.requeue(held)
	w.start(now)
	t.replace = true
	return t
}
