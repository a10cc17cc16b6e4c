package sim

import (
	"fmt"
	"testing"
	"time"
)

// An ensemble grows by edited configurations, so that the added, empty voters are a majority. The former members fail at some point of the
// first term, and the added voters must wait for them instead of electing an empty leader.
func TestAddedMajorityWaitsForData(t *testing.T) {
	for _, g := range []editedGrowth{{1, 3, true, false}, {1, 3, true, true}, {2, 5, false, false}} {
		for after := 1200 * time.Microsecond; after <= 2400*time.Microsecond; after += 200 * time.Microsecond {
			t.Run(fmt.Sprintf("%+v after %v", g, after), func(t *testing.T) {
				t.Parallel()
				g.run(t, after)
			})
		}
	}
}

type editedGrowth struct {
	from, to   int
	hang       bool // the former members' disks hang; otherwise those members are killed
	initialize bool // db.autocreate is false, and the empty directories have an initialize file
}

// run makes the former members fail some time after the added ones have started.
func (g editedGrowth) run(t *testing.T, after time.Duration) {
	w := newWorld(Options{Seed: 1, tune: func(p *plan) {
		*p = plan{
			voters: g.to, tick: 200 * time.Millisecond, initLimit: 10, syncLimit: 5, commitLogCount: 100, snapCount: 1000,
			segmentBytes: 64 << 10, buffer: 64 << 10, delay: 100 * time.Microsecond, distrustEmpty: g.initialize,
		}
	}})
	former, grown := w.servers[:g.from], w.servers[0].configured
	for _, s := range former {
		s.configured.Members = grown.Members[:g.from]
	}
	w.serveAndKill(former)
	for _, s := range former {
		s.configured = grown
		s.start()
	}
	w.pass(time.Second)
	for _, s := range w.servers[g.from:] {
		s.start()
	}
	w.pass(after)
	for _, s := range former {
		if s.setDiskFault(diskFault{hung: g.hang}); !g.hang {
			s.kill("is killed")
		}
	}
	w.pass(8 * time.Second)
	for _, s := range former {
		s.setDiskFault(diskFault{})
		s.start()
	}
	w.await("all servers serve", w.plan.waitTimeout(), func() bool { return len(w.names((*server).serving)) == g.to })
	if w.probe(); w.failed() {
		t.Fatalf("%s: %s", w.property, w.reason)
	}
}
