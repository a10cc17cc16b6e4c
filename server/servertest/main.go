package servertest

import (
	"flag"
	"runtime"
	"runtime/debug"
	"strconv"
	"testing"

	cmap "github.com/orcaman/concurrent-map"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/actortest/testinput"
)

const (
	// minParallel is the minimum number of parallel tests that Main runs concurrently.
	minParallel = 16
	// raceParallel replaces it under the race detector, which makes even idle ensembles so expensive that 16 of them starve each other.
	raceParallel = 5
	// gcPercent lets the heap grow further than the default, because the heap of a test is small and would be collected very often.
	gcPercent = 400
)

// Each actor system allocates 1,024 maps of this many shards. With the default of 32, that is most of the cost of starting a server in
// the test's process, and most of the work of the garbage collector.
func init() { cmap.SHARD_COUNT = 1 }

// Main runs the tests of a package from its TestMain. Tests of servers spend most of their time waiting, so Main lets more of them run in
// parallel than a small machine has cores. The flag -parallel overrides that.
func Main(m *testing.M) {
	parallel := minParallel
	if actortest.RaceDetector {
		parallel = raceParallel
	}
	_ = flag.Set("test.parallel", strconv.Itoa(max(parallel, runtime.GOMAXPROCS(0))))
	debug.SetGCPercent(gcPercent)
	testinput.Run(m)
}
