package final

import (
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

const restoredWatches = 1000

// reconnecting returns a processor and a function that moves the next of some clients to a new connection, where it restores its watches.
func reconnecting(t testing.TB, clients messages.ConnID) (f *Processor, reconnect func()) {
	f = New(tree.New(), actortest.Auth(t), &engine.Metrics{}, func(messages.ConnID) bool { return true })
	deliver := func(d messages.Delivery) {
		if _, err := f.Deliver([]messages.Delivery{d}, 0); err != nil {
			t.Fatal(err)
		}
		f.Sent(f.Flush())
	}
	paths := []string{"/app", "/app/config"}
	for i := range restoredWatches {
		paths = append(paths, fmt.Sprintf("/app/config/n%010d", i))
	}
	for _, path := range paths {
		deliver(messages.Delivery{Proposal: &messages.Proposal{Header: messages.TxnHeader{Zxid: f.tree.LastZxid() + 1}, Body: createTxn(path)}})
	}
	q := jute.SetWatches{RelativeZxid: f.tree.LastZxid(), Data: paths[2:], Exist: []string{}, Child: []string{}}
	r := messages.Request{Op: messages.OpSetWatches, Body: q.Append(nil, messages.OpSetWatches)}
	reconnect = func() {
		r.Conn++
		for more := r.Conn > clients; more; {
			more = f.ConnClosed(&messages.ConnClosed{Conn: r.Conn - clients})
		}
		deliver(messages.Delivery{Request: r})
	}
	for range clients {
		reconnect()
	}
	return f, reconnect
}

func TestSetWatchesDoesNotAllocatePerWatch(t *testing.T) {
	f, reconnect := reconnecting(t, 3)
	if n := testing.AllocsPerRun(10, reconnect); n > 40 || f.watches.table.Total() != 3*restoredWatches {
		t.Errorf("%v allocations per reconnect, and %d watches", n, f.watches.table.Total())
	}
}

func BenchmarkReconnect(b *testing.B) {
	_, reconnect := reconnecting(b, 500)
	b.ReportAllocs()
	for b.Loop() {
		reconnect()
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/restoredWatches, "ns/watch")
}
