package server

import (
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/troupekeeper/troupe/persistence/headroom"
)

// TuneRuntime fits Go's runtime to a process that does nothing but serve; Main does so, and troupe serve. It leaves alone
// what the operator has decided, by GOGC, GOMEMLIMIT or GOMAXPROCS. A program that has other things to do knows better itself.
func TuneRuntime() {
	tuneMemory()
	tuneSoftLimit()
	tuneProcessors()
}

// tuneProcessors lets two goroutines more than there are processors run at a time, unless the operator has decided
// (GOMAXPROCS): the loop of the stages and the log's, which wait most of their time, for sockets and for the disk. With none to
// spare Go's monitor would take the processor from them at each wait, and look for such every twenty microseconds; with three
// servers on two processors that was a fifth of what a write cost.
func tuneProcessors() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 2)
	}
}

// connLoops returns the number of loops that read and parse requests and write replies. Zero means that the stages' loop does this work,
// which is cheapest with two CPUs, because a request then wakes no other thread. With more CPUs, system calls and parsing run concurrently
// with the stages if the load requires it. Half of the CPUs remain for the stages, the log, snapshots, the garbage collector and the
// kernel's network processing.
func connLoops(processors int) int { return max(processors-3, 0) / 2 }

// How much garbage may collect before a collection, relative to what lives. The tree is most of what lives and holds
// few pointers, so a collection costs about the same whatever the tree's size, and garbage of a fixed number of bytes is right. With a
// small heap that would be several times what lives, hence the greatest percentage; the least is there because it is a whole number.
const (
	gcPercentLeast = 3
	gcPercentMost  = 800
	gcFloorBytes   = 32 << 20
)

// softLimitPercent is the share of the system's memory at which the garbage collector runs regardless of GOGC. The rest is for memory that
// Go does not count, such as the binary and socket buffers.
const softLimitPercent = 90

// tuneSoftLimit makes the garbage collector free memory before the system kills the process. It keeps a limit that the operator has set.
func tuneSoftLimit() {
	available := headroom.Available()
	if available > 0 && os.Getenv("GOMEMLIMIT") == "" && debug.SetMemoryLimit(-1) == math.MaxInt64 {
		debug.SetMemoryLimit(available / 100 * softLimitPercent)
	}
}

// tuneMemory keeps the percentage right as the heap grows, unless the operator has decided (GOGC).
func tuneMemory() {
	go giveMemoryBack()
	if os.Getenv("GOGC") == "" {
		last := gcPercentMost
		debug.SetGCPercent(last)
		afterEachCollection(func() {
			live, scanned := liveHeap()
			p := min(gcPercent(live, scanned), gcPercentWithin(live, headroom.Available()))
			if p != last { // to set it stops all goroutines for a moment
				last = p
				debug.SetGCPercent(p)
			}
		})
	}
}

// Go returns memory to the system slowly, and keeps a tenth of the heap for good. And a burst of large requests leaves garbage that the
// next collection frees, for which a quiet server may wait minutes. So this server looks every idleCheck whether there is much to give
// back.
const (
	idleCheck  = 10 * time.Second
	idleGrowth = 8 << 20
)

// giveMemoryBack looks at the heap every idleCheck, for the life of the process.
func giveMemoryBack() {
	var watch heapWatch
	for range time.Tick(idleCheck) {
		if watch.due(heapNow()) {
			runtime.GC() // pools give up what they keep at the second collection
			debug.FreeOSMemory()
			watch.left = heapNow().held
		}
	}
}

// heapLook is the heap at one moment.
type heapLook struct {
	held   uint64 // bytes in use, or free and not given back
	goal   uint64 // bytes at which the next collection ends
	cycles uint64 // collections so far
}

// heapWatch is what a look at the heap needs to know of the looks before.
type heapWatch struct {
	left   uint64 // bytes that were held when memory was last given back
	cycles uint64 // collections up to the last look
	excess bool   // more was held at the last look than the heap may grow to
}

// due tells whether memory should be given back. In a quiet moment, which means that no collection was necessary since the last look,
// that is so when the heap has grown by a quarter. Otherwise it is when two looks in turn have found more than the heap will use.
func (w *heapWatch) due(now heapLook) bool {
	quiet := now.cycles == w.cycles
	grown := now.held > w.left+w.left/4+idleGrowth
	excess := now.held > now.goal+now.goal/64+2*idleGrowth
	lasts := excess && w.excess
	w.cycles, w.excess = now.cycles, excess && !lasts
	return quiet && grown || lasts
}

func heapNow() heapLook {
	sample := []metrics.Sample{
		{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/unused:bytes"}, {Name: "/memory/classes/heap/free:bytes"},
		{Name: "/gc/heap/goal:bytes"}, {Name: "/gc/cycles/total:gc-cycles"},
	}
	metrics.Read(sample)
	return heapLook{
		held: sample[0].Value.Uint64() + sample[1].Value.Uint64() + sample[2].Value.Uint64(),
		goal: sample[3].Value.Uint64(), cycles: sample[4].Value.Uint64(),
	}
}

// gcPercent returns the GOGC value for a live heap of which `scanned` bytes contain pointers. A collection takes time proportional to those
// bytes. If they exceed the floor, as with many connections or many long ACLs, the allowed garbage grows with them.
func gcPercent(live, scanned uint64) int {
	return int(min(max(max(gcFloorBytes, scanned)*100/max(live, 1), gcPercentLeast), gcPercentMost))
}

// heapPercent is the share of the available memory that the heap stays below if its live objects allow that.
const heapPercent = 85

// gcPercentWithin returns the highest GOGC value for a live heap that approaches the available memory, as it does while a restore holds
// two trees. The soft limit alone would let garbage fill the rest. Half of the free space is left, because the live heap may be growing.
func gcPercentWithin(live uint64, available int64) int {
	if available == 0 {
		return gcPercentMost
	}
	garbage := (available/100*heapPercent - int64(live)) / 2
	return int(min(max(garbage*100/max(int64(live), 1), gcPercentLeast), gcPercentMost))
}

// liveHeap returns the bytes that the last collection has left, and how many of them it had to scan for pointers.
func liveHeap() (live, scanned uint64) {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	metrics.Read(sample)
	live = sample[0].Value.Uint64()
	return live, min(sample[1].Value.Uint64(), live)
}

// afterEachCollection calls f on a goroutine of the runtime's after every collection: an object that nobody refers to
// is finalised with each of them, and leaves a successor.
func afterEachCollection(f func()) {
	type sentinel struct{ _ [16]byte }
	var arm func(*sentinel)
	arm = func(*sentinel) {
		f()
		runtime.SetFinalizer(new(sentinel), arm)
	}
	runtime.SetFinalizer(new(sentinel), arm)
}
