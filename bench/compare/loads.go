//go:build unix

package compare

import (
	"strconv"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

const (
	// unbounded is a window far above the default globalOutstandingLimit. A larger one would take minutes to drain on a slow server.
	unbounded  = 5000
	largeBytes = 500_000
	// watchesPerSession bounds the server's memory in a long run.
	watchesPerSession = 20_000
)

// Flood describes a flood.
type Flood struct {
	Name, Unit string

	sessions, window, keys, valueBytes int
	// send sends the nth request of a session, starting at 0.
	send func(f *flood, s *load.Session, n int)
}

// Floods lists all floods. Saved results contain the names.
var Floods = []Flood{
	{"1 writer", "ops/s", 1, unbounded, 1000, 100, (*flood).write},
	{"20 writers", "ops/s", 20, unbounded, 1000, 100, (*flood).write},
	{"55 writers", "ops/s", 55, unbounded, 1000, 1, (*flood).write},
	{"large writes", "ops/s", 4, 20, 4, largeBytes, (*flood).write},
	{"large reads", "ops/s", 20, 20, 4, largeBytes, (*flood).read},
	{"large mix", "ops/s", 20, 100, 4, largeBytes, (*flood).mix},
	{"listings", "ops/s", 20, 20, 20_000, 1, (*flood).list},
	{"watches", "ops/s", 20, 100, 1, 1, (*flood).watch},
	{"churn", "sessions/s", 64, 1, 1, 1, (*flood).churn},
}

func (f *flood) write(s *load.Session, n int) { s.Set(uint32((s.Index() + n) % f.keys)) }

func (f *flood) read(s *load.Session, n int) { s.Get(uint32((s.Index() + n) % f.keys)) }

func (f *flood) list(s *load.Session, _ int) { s.Children(0) }

func (f *flood) mix(s *load.Session, n int) {
	if n%10 == 9 {
		s.Call(wire.OpSet.Code(), tagSmallWrite, f.smallWrite)
	} else {
		f.read(s, n)
	}
}

func (f *flood) watch(s *load.Session, n int) {
	if n == watchesPerSession {
		f.churn(s, n)
	} else {
		s.ReadPath(wire.OpExists, tagWatch, f.small.Root+"/absent-"+strconv.Itoa(s.Index()*watchesPerSession+n), true)
	}
}

// churn closes the session, which [flood.Closed] then replaces.
func (f *flood) churn(s *load.Session, _ int) {
	s.Close()
	f.open[s.Index()] = false
}
