package timeline

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/messages"
)

// A ring finds the first batch that ends at or after a transaction, and returns 0 if that batch has been overwritten.
func TestRingFindsTheBatchOfATransaction(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, lasts := &ring{}, []messages.Zxid{}
		last := messages.Zxid(0)
		for i := range rapid.SampledFrom([]int{1, 2, 7, 100, ringSize - slack, ringSize, 3 * ringSize}).Draw(t, "batches") {
			last += messages.Zxid(1 + i*i%5)
			r.add(last, int64(1000+i))
			r.add(last, 1) // duplicate, ignored
			lasts = append(lasts, last)
		}
		z := messages.Zxid(rapid.Uint64Range(1, uint64(last)+1).Draw(t, "zxid"))
		want, forgotten := int64(0), len(lasts)-(ringSize-slack)
		for i, l := range lasts {
			if l >= z {
				if i > forgotten || forgotten <= 0 {
					want = int64(1000 + i)
				}
				break
			}
		}
		if got := r.find(z); got != want {
			t.Fatalf("%v of %d batches up to %v: done at %d, want %d", z, len(lasts), last, got, want)
		}
	})
}

const ms = 1000

// server is a timeline whose stages are simulated by the test. The request with zxid z is read at 100*z ms.
type server struct {
	*testing.T
	Timeline
}

func (s *server) write(z messages.Zxid, at [stages]int64, replied int64) {
	received := int64(z) * 100 * ms
	p := messages.Proposal{
		Header: messages.TxnHeader{Zxid: z, Time: 5, Session: 7, Op: messages.OpSetData}, Body: &messages.SetDataTxn{Path: "/a"},
	}
	for stage, took := range at[:Applied] {
		if took != 0 {
			s.Note(Stage(stage), []messages.Proposal{p}, received+took*ms)
		}
	}
	clock := func(us int64) func() int64 { return func() int64 { return received + us*ms } }
	r := messages.Request{Conn: 3, Session: 7, Op: messages.OpSetData, Received: received}
	other := messages.Request{Conn: 4, Session: 8, Op: messages.OpSetData, Received: received + 1}
	s.Apply([]messages.Delivery{{Request: other, Proposal: &p}, {Request: r, Proposal: &p}, {Request: other}})
	s.Applied(clock(at[Applied]))
	s.Replied(3, uint64(z)-1, func() int64 { s.Error("an earlier reply was taken for that of the write"); return 0 })
	s.Replied(4, uint64(z), func() int64 { s.Error("another connection's reply was taken for that of the write"); return 0 })
	s.Replied(3, uint64(z), clock(replied))
}

func TestPartsOfTheWay(t *testing.T) {
	for _, c := range []struct {
		name    string
		at      [stages]int64
		replied int64
		want    [Parts]int64
	}{
		{"each stage", [stages]int64{1, 3, 6, 16, 21, 27}, 35, [Parts]int64{1, 2, 3, 10, 5, 6, 8}},
		{"a quorum is faster than this disk", [stages]int64{1, 2, 3, 50, 10, 12}, 13, [Parts]int64{1, 1, 1, 7, 0, 2, 1}},
		{"a learner, where prep notes nothing", [stages]int64{0, 4, 5, 9, 10, 11}, 12, [Parts]int64{4, 0, 1, 4, 1, 1, 1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := &server{T: t}
			s.write(1, c.at, c.replied)
			s.write(2, c.at, c.replied)
			ways := s.Ways([]messages.Zxid{2, 9})
			if len(ways) != 1 {
				t.Fatalf("%d ways, want that of transaction 2 alone: %+v", len(ways), ways)
			}
			sum := int64(0)
			for part, us := range ways[0].Parts {
				sum += us
				if us != c.want[part]*ms {
					t.Errorf("%v took %d us, want %d", Part(part), us, c.want[part]*ms)
				}
				if v := s.Parts[part].Values(); v.Count != 2 || v.Sum != 2*us {
					t.Errorf("the summary of %v has %+v, want twice %d", Part(part), v, us)
				}
			}
			if w := ways[0]; !w.Whole || w.Total != sum || sum != c.replied*ms {
				t.Errorf("%+v: want %d in all", w, c.replied*ms)
			}
		})
	}
}

// For a write from a follower's client, the leader has no waiting client but still knows the timing of its own stages.
func TestWayWithoutAClientHere(t *testing.T) {
	s := &Timeline{}
	batch := []messages.Proposal{{Header: messages.TxnHeader{Zxid: 8}}}
	s.Note(Validated, batch, 5000)
	s.Synced(batch, 6000, 8000)
	s.Apply([]messages.Delivery{{Proposal: &batch[0]}})
	s.Applied(func() int64 { return 8500 })
	ways := s.Ways([]messages.Zxid{8})
	if len(ways) != 1 || ways[0].Whole || ways[0].Total != 3500 || ways[0].Parts[Fsync] != 2000 {
		t.Errorf("%+v: want one of 3500 us from prep to the tree, 2000 of them in the fsync", ways)
	}
}

func TestSlowestWritesAreListedForTwoPeriods(t *testing.T) {
	s := &server{T: t}
	quick := [stages]int64{1, 1, 1, 2, 2, 3}
	for z := messages.Zxid(1); z <= 3*SlowestKept; z++ {
		s.write(z, quick, 4)
	}
	s.write(1000, [stages]int64{1, 1, 1, 40, 40, 41}, 42)
	check := func(when string, n int, slowest int64) {
		t.Helper()
		list := s.Slowest()
		if len(list) != n || n > 0 && list[0].Total != slowest*ms {
			t.Fatalf("%s: %d writes are listed, want %d, first one of %d ms: %+v", when, len(list), n, slowest, list)
		}
	}
	check("at once", SlowestKept, 42)
	if w := s.Slowest()[0]; w.Path != "/a" || w.Session != 7 || w.Op != messages.OpSetData || w.Time != 5 || w.Zxid != 1000 {
		t.Errorf("%+v: want transaction 1000 of session 7, which has set /a", w)
	}
	s.BeginPeriod()
	s.write(2000, quick, 4)
	check("a period later", SlowestKept, 42)
	s.BeginPeriod()
	check("two periods later", 1, 4)
	s.BeginPeriod()
	check("when there was nothing for two periods", 0, 0)
}

func TestFailedWritesDisplaceNoOthers(t *testing.T) {
	s := &server{T: t}
	s.write(1, [stages]int64{1, 1, 1, 2, 2, 3}, 4)
	for i := range int64(3 * SlowestKept) {
		r := &messages.Request{Op: messages.OpCreate, Received: 1}
		s.Failed(r, messages.ErrNodeExists, 1+(10+i)*ms, 1+(11+i)*ms, func() (string, int64) { return "/x", 5 })
	}
	list := s.Slowest()
	if len(list) != failedKept+1 || list[failedKept].Zxid != 1 {
		t.Fatalf("got %+v, want the slowest failed writes, and then transaction 1", list)
	}
	if w := list[0]; w.Err != messages.ErrNodeExists || !w.Whole || w.Parts != [Parts]int64{Prep: 69 * ms, Apply: ms} || w.Total != 70*ms {
		t.Errorf("the slowest failed write is %+v", w)
	}
}
