package family

import (
	"fmt"
	"runtime/debug"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
)

// timer is a timer that counts as a waiting message and stops with its family.
type timer struct {
	family *Family
	clock  engine.Timer // nil if the timer was never started
}

// After calls fn after d on the server's clock, unless the family stops first. fn must not block.
func (f *Family) After(d time.Duration, fn func()) engine.Timer {
	t := &timer{family: f}
	f.mu.Lock()
	if !f.stopped && !f.closed.Load() {
		f.timers[t] = struct{}{}
		f.waiting.Add(1)
		t.clock = f.rt.Clock.After(d, func() {
			defer func() { // a send runs the code of a router or a batch on this goroutine
				if reason := recover(); reason != nil {
					f.Fail(fmt.Errorf("panic in a timer: %v", reason), debug.Stack())
				}
			}()
			if t.remove() {
				fn()
			}
		})
	}
	f.mu.Unlock()
	f.checkWaiting()
	return t
}

// Stop implements engine.Timer.
func (t *timer) Stop() {
	if t.remove() {
		t.clock.Stop()
	}
}

// remove reports whether the timer was still pending.
func (t *timer) remove() bool {
	f := t.family
	f.mu.Lock()
	defer f.mu.Unlock()
	_, pending := f.timers[t]
	if pending {
		delete(f.timers, t)
		f.waiting.Add(-1)
	}
	return pending
}
