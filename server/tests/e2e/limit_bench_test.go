package e2e_test

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	floodSessions  = 8
	floodWindow    = 500 // outstanding requests of each session
	latencySamples = 1000
	floodSamples   = 100 // of the phase without a limit, in which each sample takes long
)

// BenchmarkLimitedFlood measures one client's p99 latency on an idle server, during a flood, and while that flood is limited to 100
// requests per second. Each iteration runs the three phases in turn, so that noise from the machine affects all of them:
//
//	go test ./server/tests/e2e -run '^$' -bench LimitedFlood -benchtime 10x
//
// A standalone server runs as a separate process. The measured client alternates reads and writes of 100 bytes, at most one per
// millisecond. It takes 1,000 samples of both on the idle server, 100 while eight sessions keep 500 reads and writes outstanding each, and
// 1,000 once that flood is limited. The ratio limited/idle should be below 2. The benchmark fails if any request of the flood fails.
func BenchmarkLimitedFlood(b *testing.B) {
	e := servertest.Start(b, servertest.Options{Program: benchProgram(b)})
	quiet := e.Connect()
	for _, path := range []string{"/quiet", "/flood"} {
		if _, err := quiet.Create(b.Context(), path, make([]byte, 100), client.Persistent); err != nil {
			b.Fatal(err)
		}
	}
	var flooders []*client.Client
	for range floodSessions {
		flooders = append(flooders, e.Connect())
	}
	change := func(body string) {
		if r := e.Members[0].HTTP(http.MethodPost, "/limits", body); r.Status != http.StatusOK {
			b.Fatalf("%s: %s", body, r.Body)
		}
	}
	var idle, flooded, limited latencies
	for b.Loop() {
		idle.measure(b, quiet, latencySamples)
		ctx, stop := context.WithCancel(b.Context())
		var floods sync.WaitGroup
		for _, c := range flooders {
			floods.Go(func() { floodUntil(ctx, b, c) })
		}
		flooded.measure(b, quiet, floodSamples)
		change(`{"action": "add", "path": "/flood", "rate": 100}`)
		limited.measure(b, quiet, latencySamples)
		stop()
		change(`{"action": "remove", "all": true}`)
		floods.Wait()
	}
	b.ReportMetric(0, "ns/op")
	for i, op := range []string{"read", "write"} {
		b.ReportMetric(idle.p99(i), op+"-idle-p99-µs")
		b.ReportMetric(flooded.p99(i), op+"-flood-p99-µs")
		b.ReportMetric(limited.p99(i), op+"-limited-p99-µs")
		b.ReportMetric(limited.p99(i)/idle.p99(i), op+"-limited/idle")
	}
}

// floodUntil alternates writes and reads, and keeps floodWindow of them outstanding. A limit must not make any of them fail.
func floodUntil(ctx context.Context, b *testing.B, c *client.Client) {
	write, read := &jute.SetDataRequest{Path: "/flood", Data: make([]byte, 100), Version: -1}, &jute.PathWatch{Path: []byte("/flood")}
	var calls []*client.Call
	for ctx.Err() == nil || len(calls) > 0 {
		for ctx.Err() == nil && len(calls) < floodWindow {
			calls = append(calls, c.Send(messages.OpSetData, write), c.Send(messages.OpGetData, read))
		}
		if len(calls) == 0 {
			return
		}
		if <-calls[0].Done; calls[0].Err != nil {
			b.Errorf("a request of the flood has failed: %v", calls[0].Err)
			return
		}
		calls = calls[1:]
	}
}

// latencies holds the samples of reads and of writes.
type latencies [2][]time.Duration

// measure sends one request per millisecond, or waits for the previous reply if that takes longer.
func (l *latencies) measure(b *testing.B, c *client.Client, samples int) {
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for n := range 2 * samples {
		<-tick.C
		var err error
		start := time.Now()
		if n%2 == 0 {
			_, _, err = c.Get(b.Context(), "/quiet")
		} else {
			_, err = c.Set(b.Context(), "/quiet", make([]byte, 100), -1)
		}
		if l[n%2] = append(l[n%2], time.Since(start)); err != nil {
			b.Fatal(err)
		}
	}
}

func (l *latencies) p99(op int) float64 {
	slices.Sort(l[op])
	return float64(l[op][len(l[op])*99/100].Microseconds())
}
