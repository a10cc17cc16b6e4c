package e2e_test

import (
	"runtime"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// BenchmarkSingleWrite measures one client that waits for each write. All cases should take equally long. The real loops, sockets and
// file lookups that they differ in are not part of TestBudgets.
func BenchmarkSingleWrite(b *testing.B) {
	for _, c := range []struct {
		name            string
		procs, segments int
	}{
		{name: "two-cpus", procs: 4}, // troupe serve adds two to the number of CPUs
		{name: "eight-cpus", procs: 10},
		{name: "long-log", procs: 4, segments: 60},
	} {
		b.Run(c.name, func(b *testing.B) {
			defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(c.procs))
			const segmentBytes = 64 << 10
			writer := servertest.Start(b, servertest.Options{OnDisk: true, Keys: map[string]string{"txnLogSizeLimitInKb": "64"}}).Connect()
			set := func(value []byte) {
				if _, err := writer.Set(b.Context(), "/", value, client.AnyVersion); err != nil {
					b.Fatal(err)
				}
			}
			for range c.segments {
				set(make([]byte, segmentBytes))
			}
			value := make([]byte, 100)
			for b.Loop() {
				set(value)
			}
		})
	}
}
