package connection

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func holdingOf(data []byte) backlog {
	return backlog{private: 100, pieces: 1, added: []messages.Piece{{Data: data, Own: true}}}
}

// A shared buffer counts once, and for as long as any connection references it.
func TestLedgerCountsSharedBytesOnce(t *testing.T) {
	var l ledger
	list := make([]byte, 200_000)
	for conn := range messages.ConnID(1000) {
		if _, evicted := l.record(conn, holdingOf(list[conn:]), 1<<20); evicted != nil {
			t.Fatalf("reader %d caused the eviction of %v", conn, evicted)
		}
	}
	for conn := range messages.ConnID(999) {
		l.forget(conn)
	}
	if l.used != 200_100 {
		t.Errorf("the last reader holds %d bytes", l.used)
	}
	if l.forget(999); l.used != 0 || len(l.buffers)+len(l.holdings) > 0 {
		t.Errorf("%d bytes, %d buffers and %d holdings are left", l.used, len(l.buffers), len(l.holdings))
	}
}

// Slow readers cannot exceed the budget by holding many versions of a list, however many of them share each version.
func TestLedgerBoundsOldVersions(t *testing.T) {
	const budget, size, sharers = 1 << 20, 100_000, 7
	var l ledger
	open := map[messages.ConnID]int{}
	for version := range 50 {
		list := make([]byte, size)
		for i := range sharers {
			conn := messages.ConnID(version*sharers + i)
			open[conn] = version
			_, evicted := l.record(conn, holdingOf(list), budget)
			for _, id := range evicted {
				delete(open, id)
			}
		}
		retained := map[int]bool{}
		for _, v := range open {
			retained[v] = true
		}
		if len(retained)*size > budget {
			t.Fatalf("open connections retain %d versions", len(retained))
		}
	}
}

func TestLedgerAdmitsAListThatExceedsTheBudget(t *testing.T) {
	var l ledger
	list := make([]byte, 2<<20)
	for conn := range messages.ConnID(3) {
		if _, evicted := l.record(conn, holdingOf(list), 1<<20); evicted != nil {
			t.Fatalf("%v were evicted", evicted)
		}
	}
}

// The ledger follows a connection's queue while output is added and written in any order.
func TestLedgerFollowsTheQueue(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var l ledger
	var c Conn
	var inHand Unwritten
	holds := false
	for step := range 3000 {
		switch r.IntN(8) {
		case 0, 1, 2:
			piece := messages.Piece{At: 1, Data: make([]byte, 1+r.IntN(1000)), Own: r.IntN(3) > 0}
			c.Output(&messages.Output{Frames: make([]byte, 1+r.IntN(20_000)), Pieces: []messages.Piece{piece}})
		case 3, 4, 5:
			if inHand.Bytes == 0 {
				inHand = c.TakeOutput()
			}
			inHand.wrote(min(inHand.Bytes, r.IntN(30_000)))
		case 6:
			l.forget(1)
			holds = false
		}
		if r.IntN(2) == 0 {
			continue
		}
		l.record(1, c.out.backlog(&inHand, !holds), 1<<40)
		holds = true
		want := 0
		for _, u := range append(slices.Clone(c.out.full), inHand, c.out.newest()) {
			want += cap(u.frames)
			for _, p := range u.pieces {
				if p.Own {
					want += len(p.Data)
				}
			}
		}
		if l.used != int64(want) {
			t.Fatalf("step %d: the ledger has %d bytes, want %d", step, l.used, want)
		}
	}
}
