package servertest

import (
	"flag"
	"runtime"
	"strconv"
	"testing"
)

// minParallel is the minimum number of parallel tests that Main runs concurrently.
const minParallel = 8

// Main runs the tests of a package from its TestMain. Tests of servers spend most of their time waiting, so Main lets more of them run in
// parallel than a small machine has cores. The flag -parallel overrides that.
func Main(m *testing.M) {
	_ = flag.Set("test.parallel", strconv.Itoa(max(minParallel, runtime.GOMAXPROCS(0))))
	m.Run()
}
