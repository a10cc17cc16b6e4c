package e2e_test

import (
	"context"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The steps of a large write run on several goroutines, which the simulation cannot show to the race detector. Frequent snapshots make
// the snapshotter take some of them.
func TestLargeWritesAmidReadsAndSnapshots(t *testing.T) {
	const nodes = 3000
	e := servertest.New(t, servertest.Options{Voters: 3, Keys: servertest.Keys("snapCount=2")}).StartAll()
	w := servertest.SessionWire(t, e.Follower().Address(), largeTimeout)
	createAll(w, 1, 0, func(int) string { return listedPath })
	ctx, stop := context.WithCancel(t.Context())
	var reading sync.WaitGroup
	defer reading.Wait()
	defer stop()
	for _, m := range e.Members {
		r := servertest.SessionWire(t, m.Address(), largeTimeout)
		read := jutetest.Request(1, messages.OpGetChildren, (&jute.PathWatch{Path: []byte("/"), Watch: true}).Append(nil))
		reading.Go(func() {
			for ctx.Err() == nil {
				if err := roundTrip(r, read); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	for range 3 { // each round fails unless the previous close has deleted all nodes
		owner := servertest.SessionWire(t, e.Follower().Address(), largeTimeout)
		create := func(i int) jute.MultiOp { return createOp(childPath(listedPath, i), ephemeralFlag) }
		mustSucceed(t, roundTrip(owner, multiFrame(messages.OpMulti, nodes, create)))
		mustSucceed(t, roundTrip(owner, jutetest.Request(1, messages.OpCloseSession, nil)))
	}
}
