//go:build full && unix

package width

import (
	"flag"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/servertest"
)

var seed = flag.Uint64("seed", 1, "the seed of names, values and the shapes of trees")

func TestMain(m *testing.M) { servertest.Main(m) }

// A row is one use of a feature.
type row struct {
	name  string
	size  int                            // the usual number of nodes, sessions or other items
	input input                          // is prepared before the measurement
	run   func(*fixture) (output string) // is measured
	check func(f *fixture, output string) (ok bool)
}

var rows = slices.Concat(clientRows, recipeRows, shellRows, commandRows, routeRows, consoleRows, wordRows, stageRows)

// measure runs a row with n items on a new server, checks its result, and returns its CPU time.
func (r row) measure(t testing.TB, n int) time.Duration {
	f := newFixture(t, n)
	defer f.close()
	r.input(f)
	runtime.GC()
	start := cpuTime(f)
	output := r.run(f)
	used := cpuTime(f) - start
	if !r.check(f, output) {
		t.Fatalf("unexpected result for %d items; the output is:\n%.2000s", n, output)
	}
	return used
}

func cpuTime(f *fixture) time.Duration {
	var usage syscall.Rusage
	f.ok(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func TestRows(t *testing.T) {
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) { r.measure(t, 7) })
	}
}

// BenchmarkRows reports each row's CPU time at both sizes, and their ratio. A growth of 10 is proportional to the input.
func BenchmarkRows(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // Main has raised it
	for _, r := range rows {
		b.Run(fmt.Sprintf("%s/n=%d", r.name, r.size), func(b *testing.B) {
			var usual, large time.Duration
			for b.Loop() {
				usual += r.measure(b, r.size)
				large += r.measure(b, 10*r.size)
			}
			b.ReportMetric(0, "ns/op") // it would include the preparation
			b.ReportMetric(usual.Seconds()*1e3/float64(b.N), "cpu-ms")
			b.ReportMetric(large.Seconds()*1e3/float64(b.N), "cpu-ms-10x")
			b.ReportMetric(float64(large)/float64(usual), "growth")
		})
	}
}
