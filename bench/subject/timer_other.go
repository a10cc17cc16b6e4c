//go:build !linux

package subject

import "time"

// timer uses Go's timers, because kqueue counts in nanoseconds.
type timer struct{}

func newTimer() timer { return timer{} }

func (timer) sleep(d time.Duration) { time.Sleep(d) }

func (timer) close() {}
