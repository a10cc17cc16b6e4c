package headroom

import (
	"math"
	"os"
	"runtime/debug"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// System returns the bytes of memory above which the operating system kills or throttles the process: the lower of the machine's memory
// and the limits of the process's cgroup and its ancestors. It returns 0 if the system reports neither.
func System() int64 {
	return lowest(memlimit.FromSystem, memlimit.FromCgroup, memlimit.Limit(cgroupHigh(os.DirFS("/"))))
}

// Available returns the lower of System and GOMEMLIMIT, or 0 if neither is known. The value is fixed by the first call, so that it does
// not include a soft limit that the server later derives from it.
func Available() int64 { return available() }

// SystemAtStart returns the result of System that Available has used.
func SystemAtStart() int64 { return systemAtStart() }

var systemAtStart = sync.OnceValue(System)

var available = sync.OnceValue(func() int64 {
	return lowest(memlimit.Limit(uint64(systemAtStart())), memlimit.Limit(uint64(debug.SetMemoryLimit(-1))))
})

// lowest returns the lowest of the limits, or 0 if there is none. It skips sources that fail or report no limit.
func lowest(sources ...memlimit.Provider) (bytes int64) {
	for _, source := range sources {
		if n, err := source(); err == nil && n > 0 && n < math.MaxInt64 && (bytes == 0 || int64(n) < bytes) {
			bytes = int64(n)
		}
	}
	return bytes
}
