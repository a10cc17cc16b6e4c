//go:build unix

package socket

import (
	"runtime"
	"sync"
)

// processors serializes changes to GOMAXPROCS, so that the adjustments of concurrent runs add up.
var processors sync.Mutex

// AddProcessors raises GOMAXPROCS by n, or lowers it if n is negative. A thread that waits in a [Poller] keeps one of the scheduler's
// Ps occupied.
func AddProcessors(n int) {
	processors.Lock()
	defer processors.Unlock()
	runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + n)
}
