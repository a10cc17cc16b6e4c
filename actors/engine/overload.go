package engine

import "time"

// NoteOverload records that the server is keeping clients waiting for a connection, because it cannot admit them as fast as they arrive.
func (rt *Runtime) NoteOverload() { rt.overloadedUs.Store(max(rt.Clock.MonoUs(), 1)) }

// OverloadedWithin reports whether NoteOverload was called in the given period before now.
func (rt *Runtime) OverloadedWithin(period time.Duration) bool {
	last := rt.overloadedUs.Load()
	return last != 0 && rt.Clock.MonoUs()-last <= period.Microseconds()
}
