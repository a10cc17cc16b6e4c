package sim

import (
	"testing"
	"time"
)

// The successor dies in the step in which it is established. Its followers have promised its epoch without ever serving in it, and must not
// give that epoch to the next leader.
func TestFailoverAfterAPromise(t *testing.T) {
	w := newWorld(Options{Seed: 1, failover: true, tune: func(p *plan) { p.voters, p.holdClients = 5, 0 }})
	f := w.failover
	f.heal()
	f.awaitHealth()
	for range 2 {
		leader := f.leader()
		if leader == nil {
			t.Fatalf("no server leads: %s", w.reason)
		}
		leader.kill("is killed")
		f.awaitSuccessor(leader, 10*time.Second)
	}
	if w.failed() || len(w.leaders) != 3 {
		t.Errorf("the leaders by epoch are %v: %s", w.leaders, w.reason)
	}
}
