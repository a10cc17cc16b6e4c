//go:build unix

package failover

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
)

// Gaps that overlap are one outage; one that leaves somebody writing is not one
// for everybody; one that goes on is said to.
func TestTrackerFindsBreaks(t *testing.T) {
	start := time.Unix(1000, 0)
	at := func(ms int) time.Time { return start.Add(time.Duration(ms) * time.Millisecond) }
	k := newTracker(2, 50*time.Millisecond, start)
	for _, w := range []struct{ client, ms int }{
		{0, 10}, {1, 20}, {0, 60}, {1, 70}, // calm
		{0, 370}, {0, 415}, {1, 420}, // both were out from 60 and 70 on
		{0, 460}, {0, 500}, {0, 540}, {1, 550}, // only the second was out
		{0, 580}, {1, 590}, {0, 630},
	} {
		if w.ms == 420 {
			k.dropped[w.client]++
		}
		k.wrote(w.client, at(w.ms))
	}
	f := k.finish(at(700))
	want := []Break{
		{AtSeconds: 0.06, NobodyMS: 300, AllMS: 360, Clients: 2, Disconnects: 1},
		{AtSeconds: 0.42, NobodyMS: 0, AllMS: 130, Clients: 1},
		{AtSeconds: 0.59, NobodyMS: 70, AllMS: 110, Clients: 2, Lasting: true},
	}
	if len(f.Breaks) != len(want) {
		t.Fatalf("got %+v, want %+v", f.Breaks, want)
	}
	for i, b := range f.Breaks {
		if b != want[i] {
			t.Errorf("break %d: got %+v, want %+v", i, b, want[i])
		}
	}
	if f.Writes != 14 || f.Course[0] != 4 || f.Course[1] != 0 {
		t.Errorf("%d writes, course %v", f.Writes, f.Course)
	}
}

// A server that goes away is an outage for its client until it has moved on.
func TestFailOverReportsAKill(t *testing.T) {
	f := benchtest.StartFake(t, nil)
	second, shut := f.Listen(t)
	cfg := f.Config()
	cfg.Servers = append(cfg.Servers, second.Addr().String())
	cfg.Duration, cfg.Window = time.Hour, 1
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	kill := sync.OnceFunc(shut)
	var killedAt int64
	cfg.Progress = func(p load.Progress) {
		switch {
		case p.Scenario != "failover":
		case killedAt == 0 && p.Answers > 0:
			killedAt = p.Answers
			kill()
		case killedAt > 0 && p.Answers > killedAt+10:
			cancel()
		}
	}
	r, err := Run(ctx, cfg, 2, 2*outageBeat)
	if err != nil {
		t.Fatal(err)
	}
	if !r.Interrupted || r.Writes <= killedAt || r.Clients != 2 || len(r.Course) == 0 {
		t.Errorf("%+v", r)
	}
	if got, want := r.Summary()[0], "disconnected: 1 client of "+cfg.Servers[1]; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if want := (Impact{Killed: Losses{Disconnects: 1, FailedRequests: 1}}); *r.Impact != want {
		t.Errorf("got %+v, want %+v", *r.Impact, want)
	}
}

func TestFailOverErrorsNameTheRange(t *testing.T) {
	cfg := load.DefaultConfig()
	if _, err := Run(context.Background(), cfg, 1, time.Millisecond); err == nil {
		t.Error("a threshold below the time between writes was accepted")
	}
	cfg.Duration = 0
	if _, err := Run(context.Background(), cfg, 1, time.Second); err == nil {
		t.Error("no duration was accepted")
	}
}

func TestReportShowsAKillOnABusyMachine(t *testing.T) {
	r := &Report{
		Clients: 3, Seconds: 30, ThresholdMS: 50, Writes: 900, Disconnected: map[string]int{"a:1": 1},
		Impact: &Impact{Killed: Losses{Disconnects: 1, FailedRequests: 1}},
	}
	for i := range 21 {
		r.Breaks = append(r.Breaks, Break{AtSeconds: float64(i), AllMS: float64(60 + i), Clients: 1})
	}
	r.Breaks[5].Disconnects = 1
	const want = `disconnected: 1 client of a:1
longest pause: 80 ms at 20.0 s
longest pause with a disconnect: 65 ms at 5.0 s
surviving servers: 0 disconnects, 0 failed requests
killed servers: 1 disconnect, 1 failed request
wrong replies: 0

3 clients performed 900 writes in 30.0 s; outages longer than 50 ms: 21
outage 21 at 20.0 s, 1 of 3 clients: some client could always write, all clients recovered after 80 ms
outage 20 at 19.0 s, 1 of 3 clients: some client could always write, all clients recovered after 79 ms
outage 19 at 18.0 s, 1 of 3 clients: some client could always write, all clients recovered after 78 ms
outage 6 at 5.0 s, 1 of 3 clients: some client could always write, all clients recovered after 65 ms; 1 disconnect
17 shorter outages without a disconnect; --json and --html list all
`
	var text strings.Builder
	if err := r.WriteText(&text); err != nil || text.String() != want {
		t.Errorf("got %v and\n%s", err, &text)
	}
}
