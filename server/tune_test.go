package server

import "testing"

// Memory is released once after each burst: at the first idle check, or when the heap no longer needs it.
func TestMemoryGoesBackAfterABurst(t *testing.T) {
	const mib = 1 << 20
	w := heapWatch{left: 20 * mib, cycles: 5}
	for i, look := range []struct {
		held, goal, cycles uint64
		due                bool
	}{
		{held: 30 * mib, goal: 60 * mib, cycles: 5},               // idle, with nothing to release
		{held: 300 * mib, goal: 300 * mib, cycles: 9},             // a burst, so the garbage collector runs
		{held: 300 * mib, goal: 300 * mib, cycles: 9, due: true},  // idle after the burst
		{held: 700 * mib, goal: 600 * mib, cycles: 12},            // more than the heap will use
		{held: 610 * mib, goal: 600 * mib, cycles: 14},            // the heap has grown into it
		{held: 700 * mib, goal: 600 * mib, cycles: 16},            // excess again
		{held: 700 * mib, goal: 600 * mib, cycles: 18, due: true}, // the excess persists
		{held: 700 * mib, goal: 600 * mib, cycles: 20},            // not released at every check
		{held: 1900 * mib, goal: 1900 * mib, cycles: 25},          // a large tree
		{held: 1940 * mib, goal: 1900 * mib, cycles: 27},          // a large heap is never exactly at its goal
		{held: 1940 * mib, goal: 1900 * mib, cycles: 29},
	} {
		if due := w.due(heapLook{look.held, look.goal, look.cycles}); due != look.due {
			t.Errorf("look %d: due is %v, want %v", i, due, look.due)
		}
	}
}

func TestGarbageIsLimitedByItsBytes(t *testing.T) {
	for _, c := range []struct {
		live, scanned uint64
		want          int
	}{{1 << 20, 0, 800}, {16 << 20, 0, 200}, {200 << 20, 8 << 20, 16}, {2000 << 20, 8 << 20, 3}, {400 << 20, 200 << 20, 50}} {
		if got := gcPercent(c.live, c.scanned); got != c.want {
			t.Errorf("with %d bytes: %d %%, want %d %%", c.live, got, c.want)
		}
	}
}

func TestConnectionLoopsScaleWithCPUs(t *testing.T) {
	for cpus, want := range map[int]int{1: 0, 2: 0, 3: 1, 8: 3, 16: 7, 64: 31} {
		if got := connLoops(cpus + 2); got != want { // see tuneProcessors
			t.Errorf("%d CPUs have %d connection loops, want %d", cpus, got, want)
		}
	}
}
