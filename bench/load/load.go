//go:build unix

package load

import (
	"context"
	"time"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Load decides what the sessions of one loop send. Every loop of a run has its
// own, and calls it from one goroutine. Callbacks may send on the session they
// are given; what they send leaves when they return.
type Load interface {
	// Start is called for each session when the run begins, and again when a
	// session that was reopened is ready.
	Start(s *Session)
	// Answered is called for each answer that passed the checks. The code is 0
	// for success.
	Answered(s *Session, op wire.Op, key uint32, code int32)
	// Event is called when a watch fires that [Session.Watch] left on the key.
	Event(s *Session, key uint32)
	// Closed is called when a session that the load closed is gone. The result
	// says whether to open a new one in its place.
	Closed(s *Session) (reopen bool)
	// Tick is called about a hundred times a second. It may send on any of the
	// loop's sessions.
	Tick(now time.Duration, sessions []*Session)
	// Done reports that the load will send nothing more. The run ends when all
	// loads are done and everything is answered.
	Done() bool
	// Expected reports whether a refusal with this code is part of the plan.
	Expected(op wire.Op, code int32) bool
}

// Part tells a load which share of the run it has.
type Part struct {
	// Number of this loop, and how many loops there are.
	Loop, Loops int
	// Window is the number of outstanding requests to keep on each session.
	Window int
	// Keys is the number of keys of the run.
	Keys int
	// Random is seeded differently for each loop and each run.
	Random *keyspace.Random
	// Keyspace is the run's.
	Keyspace keyspace.Keyspace

	zipf *keyspace.Zipf // nil: all keys alike
}

// Key draws a key by the run's distribution.
func (p *Part) Key() uint32 {
	if p.zipf != nil {
		return p.zipf.Key(p.Random.Fraction())
	}
	return p.Random.Below(p.Keys)
}

// Scenario is a named way to load a server.
type Scenario struct {
	// Name is a single word.
	Name string
	// Title says in one line what it measures.
	Title string
	// Definition describes the parameters of the scenario, if it has any. See [Result.Definition].
	Definition string
	// Round, if set, is the operation that the load passes to [Session.Record] when its sessions have completed a joint step, such as
	// wire.OpHandOver. Because the sessions depend on each other, the first error ends the run. The round that is in progress at the end
	// of the measured time is completed and counted.
	Round wire.Op
	// Load makes the load of one loop.
	Load func(Part) Load
	// Check, if not nil, refuses a Config that the scenario cannot run with.
	Check func(Config) error
	// Prepare, if not nil, brings the server's tree into the state that the
	// scenario needs, before anything is measured.
	Prepare func(context.Context, Config) error
	// Total, if not nil, tells after how many requests the load is done.
	Total func(Config) int64
	// MaxWindow, if not nil, returns the largest window that the number of keys allows. It limits [Config.AutoWindow].
	MaxWindow func(Config) int
	// Exclusive reports that the load assumes the state that Prepare left and changes it. Each run then needs its own preparation, and
	// concurrent runs need different roots.
	Exclusive bool
	// HangUp says that sessions end without a request to close them, for
	// servers that only echo.
	HangUp bool
}

// Quiet has an empty implementation of each method of [Load], to be embedded.
type Quiet struct{}

// Start sends nothing.
func (Quiet) Start(*Session) {}

// Answered sends nothing.
func (Quiet) Answered(*Session, wire.Op, uint32, int32) {}

// Event sends nothing.
func (Quiet) Event(*Session, uint32) {}

// Closed opens no new session.
func (Quiet) Closed(*Session) bool { return false }

// Tick sends nothing.
func (Quiet) Tick(time.Duration, []*Session) {}

// Done reports false: the run ends by time.
func (Quiet) Done() bool { return false }

// Expected reports false: any refusal is an error.
func (Quiet) Expected(wire.Op, int32) bool { return false }

// Closed loops: each answer makes room for one request.

// Window is a load that keeps a fixed number of requests outstanding on every
// session: the rate is what the server gives.
type Window struct {
	Quiet
	size  int
	next  func(*Session)
	paced bool
}

// NewWindow returns a load that calls next once for each request there is room
// for. A next that sends nothing leaves its place empty for good.
func NewWindow(size int, next func(*Session)) *Window { return &Window{size: size, next: next} }

// Start fills the window.
func (w *Window) Start(s *Session) {
	if w.paced {
		return
	}
	for range w.size {
		w.next(s)
	}
}

// Answered refills it.
func (w *Window) Answered(s *Session, _ wire.Op, _ uint32, _ int32) {
	if !w.paced {
		w.next(s)
	}
}

// Pace leaves the filling to an open loop.
func (w *Window) Pace() { w.paced = true }

// Next sends one request.
func (w *Window) Next(s *Session) { w.next(s) }
