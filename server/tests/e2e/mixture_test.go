package e2e_test

import (
	"io"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// Clients of all members send random valid requests concurrently. No member may panic, lose a link or start an election, and all
// members must end with the same tree.
func TestNoMixtureOfRequestsHurtsAnEnsemble(t *testing.T) {
	const requests, longest = 400, 1_000_000
	rounds := sized(1, 8)
	e := servertest.Start(t, servertest.Options{Voters: 3, Observers: 1, Keys: servertest.Keys("keeper.compatible=true")})
	looked := make([]int64, len(e.Members))
	for i := range looked {
		looked[i] = lookings(e.Members[i])
	}
	var clients sync.WaitGroup
	for i, m := range e.Members {
		clients.Go(func() {
			source := actortest.NewRequests(uint64(i), longest).WithKeeper()
			for range rounds { // a request may cause its session to be closed
				w := servertest.SessionWire(t, m.Address(), servertest.Timeout)
				read := make(chan struct{})
				go func() {
					defer close(read)
					_, _ = io.Copy(io.Discard, w)
				}()
				for xid := range int32(requests) {
					op, body := source.Next()
					w.Send(jutetest.Request(xid, op, body))
				}
				w.Send(jutetest.Request(requests, messages.OpCloseSession, nil))
				<-read
			}
		})
	}
	clients.Wait()
	for i, s := range e.Members {
		if m := s.Metrics(); m["actor_panics_total"] > 0 || lookings(e.Members[i]) != looked[i] {
			t.Errorf("server %d: %d panics, looked for a leader %d times, had done so %d times before", i+1,
				m["actor_panics_total"], lookings(e.Members[i]), looked[i])
		}
	}
	servertest.Eventually(t, "all have the same tree", func() bool {
		for _, m := range e.Members {
			if m.Word("hash") != e.Members[0].Word("hash") {
				return false
			}
		}
		return true
	})
}
