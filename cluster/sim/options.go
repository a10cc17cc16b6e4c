package sim

import (
	"io"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
)

// Options are what a run is made from.
type Options struct {
	Seed  uint64
	Moves int       // of the world's, in each of which a client or a fault does something; 0: 600
	Tail  int       // events that a failure tells; 0: 200
	Log   io.Writer // gets every event as a line, for who wants to see more of a run; may be nil

	Stages []stage.Custom // in every server's pipeline

	liveness    *livenessOptions // if set, the run ends with permanent faults
	failover    bool             // the run consists of failovers
	abilities   bool             // the servers run the stages of stages_abilities.go
	largeWrites bool             // see large_writes.go
	encoded     bool             // the mailboxes hold msgpack
	tune        func(*plan)      // of tests that are after something
	commands    *commands        // if set, an operator works on the ensemble with them
	bug         interceptor      // a planted bug
	serverLog   io.Writer        // replaces Log, and omits the actors' messages, which are expensive to format

	placement placement // see distance.go

	outstandingLimit int64 // of a run whose seed draws none; 0: the default
}

// Result is what has come of a run.
type Result struct {
	Seed     uint64
	Plan     string
	Property string   // which one was violated; "" if all have held
	Reason   string   // how
	Events   []string // the last ones before it, in words
	Hash     uint64   // of all events
	Steps    int64    // messages, deliveries and the like
	Txns     int      // transactions
	Elapsed  time.Duration
	Stats    Stats
}
