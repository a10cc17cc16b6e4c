package e2e_test

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// BenchmarkClientAgainstGoZookeeper reads a node of 100 bytes through one session of each client, from a server in a separate process. In
// each iteration both clients run for the same time, one after the other, so that changes in the machine's load affect both.
//
//	go test ./server/tests/e2e -run '^$' -bench ClientAgainstGoZookeeper -benchtime 20x
func BenchmarkClientAgainstGoZookeeper(b *testing.B) {
	address := servertest.Start(b, servertest.Options{Program: servertest.Troupe(b)}).ConnectString()
	ctx := b.Context() // cancelable, like the contexts of real programs
	ours, err := client.Dial(ctx, address, client.Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer func() { _ = ours.Close() }()
	session, err := ours.Session(ctx)
	if err == nil {
		_, err = session.Create(ctx, "/node", make([]byte, 100), client.Persistent)
	}
	if err != nil {
		b.Fatal(err)
	}
	theirs, _, err := zk.Connect([]string{address}, client.DefaultTimeout, zk.WithLogger(silent{}))
	if err != nil {
		b.Fatal(err)
	}
	defer theirs.Close()
	getOurs := func() error { _, _, err := ours.Get(ctx, "/node"); return err }
	getTheirs := func() error { _, _, err := theirs.Get("/node"); return err }

	for _, goroutines := range []int{1, 64} {
		b.Run(fmt.Sprint("goroutines=", goroutines), func(b *testing.B) {
			new(getLoad).run(b, goroutines, getOurs) // warms up the server and the client
			new(getLoad).run(b, goroutines, getTheirs)
			var troupe, other getLoad
			for b.Loop() {
				troupe.run(b, goroutines, getOurs)
				other.run(b, goroutines, getTheirs)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(troupe.rate(), "troupe-gets/s")
			b.ReportMetric(other.rate(), "gozk-gets/s")
			b.ReportMetric(troupe.rate()/other.rate(), "ratio")
			b.ReportMetric(float64(troupe.allocations)/float64(troupe.gets), "troupe-allocs/get")
			b.ReportMetric(float64(other.allocations)/float64(other.gets), "gozk-allocs/get")
		})
	}
}

// getLoad accumulates the measurements of one client.
type getLoad struct {
	gets        int64
	allocations uint64
	elapsed     time.Duration
}

func (l *getLoad) rate() float64 { return float64(l.gets) / l.elapsed.Seconds() }

// run calls get from the given number of goroutines for a quarter of a second.
func (l *getLoad) run(b *testing.B, goroutines int, get func() error) {
	var before, after runtime.MemStats
	var stop atomic.Bool
	var total atomic.Int64
	var wg sync.WaitGroup
	runtime.GC()
	runtime.ReadMemStats(&before)
	start := time.Now()
	time.AfterFunc(250*time.Millisecond, func() { stop.Store(true) })
	for range goroutines {
		wg.Go(func() {
			var gets int64
			for ; !stop.Load(); gets++ {
				if err := get(); err != nil {
					b.Error(err)
					return
				}
			}
			total.Add(gets)
		})
	}
	wg.Wait()
	l.elapsed += time.Since(start)
	runtime.ReadMemStats(&after)
	l.gets += total.Load()
	l.allocations += after.Mallocs - before.Mallocs
}
