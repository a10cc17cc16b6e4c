package e2e_test

import (
	"io"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/messages"
)

// Clients of all members send random valid requests concurrently. No member may panic, lose a link or start an election, and all
// members must end with the same tree.
func TestNoMixtureOfRequestsHurtsAnEnsemble(t *testing.T) {
	const requests, longest = 400, 1_000_000
	rounds := 8
	if !*longFlag {
		rounds = 1
	}
	e := newTroupe(t, 3, 1, "syncLimit=50", "keeper.compatible=true").startAll()
	looked := make([]int64, len(e.servers))
	for i := range looked {
		looked[i] = e.looked(i)
	}
	var clients sync.WaitGroup
	for i := range e.servers {
		clients.Go(func() {
			source := actortest.NewRequests(uint64(i), longest).WithKeeper()
			for range rounds { // a request may cause its session to be closed
				w := sessionWire(t, e.address(i), 10*time.Second)
				read := make(chan struct{})
				go func() {
					defer close(read)
					_, _ = io.Copy(io.Discard, w)
				}()
				for xid := range int32(requests) {
					op, body := source.Next()
					w.write(requestFrame(xid, op, body))
				}
				w.write(requestFrame(requests, messages.OpCloseSession, nil))
				<-read
			}
		})
	}
	clients.Wait()
	for i, s := range e.servers {
		if m := metrics(t, s); m["actor_panics_total"] > 0 || e.looked(i) != looked[i] {
			t.Errorf("server %d: %d panics, looked for a leader %d times, had done so %d times before", i+1,
				m["actor_panics_total"], e.looked(i), looked[i])
		}
	}
	eventually(t, "all have the same tree", func() bool {
		for i := range e.servers {
			if say(t, e.address(i), "hash") != say(t, e.address(0), "hash") {
				return false
			}
		}
		return true
	})
}
