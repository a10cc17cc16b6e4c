package final

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// BenchmarkChangesBeforeManyWatchers applies bursts of 1000 changes that 60 connections are watching.
func BenchmarkChangesBeforeManyWatchers(b *testing.B) {
	const watchers, burst = 60, 1000
	registry, err := auth.NewRegistry()
	if err != nil {
		b.Fatal(err)
	}
	f := New(tree.New(), registry, &engine.Metrics{}, func(messages.ConnID) bool { return true })
	name := "/" + strings.Repeat("n", 200)
	zxid := messages.Zxid(0)
	txn := func(body messages.TxnBody) messages.Delivery {
		zxid++
		return messages.Delivery{Proposal: &messages.Proposal{Header: messages.TxnHeader{Zxid: zxid}, Body: body}}
	}
	open := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "world", ID: "anyone"}}}
	items := []messages.Delivery{txn(&messages.CreateTxn{Path: name, ACL: open})}
	if _, err := f.Deliver(items, 0); err != nil {
		b.Fatal(err)
	}
	for c := range messages.ConnID(watchers) {
		f.conns.record(c + 1)
		f.watches.table.AddPersistent(c+1, "/", true)
	}
	b.ReportAllocs()
	for b.Loop() {
		items = items[:0]
		for i := range burst {
			items = append(items, txn(&messages.SetDataTxn{Path: name, Version: int32(i)}))
		}
		for left := items; len(left) > 0; {
			n, err := f.Deliver(left, 0)
			if err != nil {
				b.Fatal(err)
			}
			left = left[n:]
			out := f.Flush()
			for _, m := range out {
				if o, ok := m.Msg.(*messages.Output); ok {
					engine.GiveBuffer(o.Frames)
				}
			}
			f.Sent(out)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/watchers/burst, "ns/event")
}
