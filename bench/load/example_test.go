//go:build unix

package load_test

import (
	"context"
	"fmt"
	"log"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server"
)

// readThenWrite is a scenario that the package does not have: each session reads
// a key, writes the same one, and goes on to the next.
type readThenWrite struct {
	load.Quiet // does nothing in the callbacks that are left out
	part       load.Part
}

// Start fills the window of a session.
func (l *readThenWrite) Start(s *load.Session) {
	for range l.part.Window {
		s.Get(l.part.Key())
	}
}

// Answered sends what follows an answer, which was checked already.
func (l *readThenWrite) Answered(s *load.Session, op wire.Op, key uint32, _ int32) {
	if op == wire.OpGet {
		s.Set(key)
	} else {
		s.Get(l.part.Key())
	}
}

// A scenario of one's own, run against a server until 2000 requests were
// answered.
func Example() {
	address, stop := startServer()
	defer stop()

	cfg := load.DefaultConfig()
	cfg.Servers = []string{address}
	cfg.Sessions, cfg.Window = 4, 8
	cfg.Keys.Count = 100
	cfg.Warmup, cfg.Duration, cfg.Requests = 0, 0, 2000
	cfg.Distribution.Name = "zipf"

	result, err := load.Run(context.Background(), cfg, load.Scenario{
		Name:    "read-then-write",
		Title:   "get of a key, then set of the same",
		Prepare: scenario.Prepare, // the keys must exist
		Load:    func(p load.Part) load.Load { return &readThenWrite{part: p} },
	})
	if err != nil {
		log.Fatal(err)
	}
	if err := result.Err(); err != nil { // a wrong, refused or missing answer
		log.Fatal(err, result.Messages)
	}
	fmt.Println(result.Answers, "answers, all checked")
	for _, l := range result.Latency {
		fmt.Println(l.Op, l.Count > 900, l.P99US > 0)
	}
	// Output:
	// 2000 answers, all checked
	// get true true
	// set true true
}

// startServer starts a server in this process; any other will do.
func startServer() (address string, stop func()) {
	e, err := server.Embed(context.Background(), server.EmbedOptions{})
	if err != nil {
		log.Fatal(err)
	}
	return e.Address(1), e.Stop
}
