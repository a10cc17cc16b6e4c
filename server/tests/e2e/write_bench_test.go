package e2e_test

import (
	"runtime"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// BenchmarkSingleWrite measures one client that waits for each write. The cases should take about equally long. They differ in the real
// loops and file lookups, which TestBudgets does not count.
func BenchmarkSingleWrite(b *testing.B) {
	const twoCPUs, eightCPUs = 4, 10 // troupe serve sets GOMAXPROCS to two more than the number of CPUs
	b.Run("two-cpus", func(b *testing.B) { startWriter(b, twoCPUs, nil).measure() })
	b.Run("eight-cpus", func(b *testing.B) {
		w := startWriter(b, eightCPUs, nil)
		pace := time.Tick(50 * time.Millisecond)
		for range 25 { // the connection loops gather after a second of light load
			<-pace
			w.set(nil)
		}
		w.measure()
	})
	b.Run("long-log", func(b *testing.B) {
		w := startWriter(b, twoCPUs, map[string]string{"txnLogSizeLimitInKb": "64"})
		for range 60 {
			w.set(make([]byte, 64<<10)) // fills a log segment
		}
		w.measure()
	})
}

// singleWriter is the only client of a standalone server.
type singleWriter struct {
	b      *testing.B
	client *client.Client
}

func startWriter(b *testing.B, procs int, keys map[string]string) singleWriter {
	b.Helper()
	previous := runtime.GOMAXPROCS(procs)
	b.Cleanup(func() { runtime.GOMAXPROCS(previous) })
	return singleWriter{b, servertest.Start(b, servertest.Options{OnDisk: true, Keys: keys}).Connect()}
}

func (w singleWriter) set(value []byte) {
	if _, err := w.client.Set(w.b.Context(), "/", value, client.AnyVersion); err != nil {
		w.b.Fatal(err)
	}
}

func (w singleWriter) measure() {
	value := make([]byte, 100)
	for w.b.Loop() {
		w.set(value)
	}
}
