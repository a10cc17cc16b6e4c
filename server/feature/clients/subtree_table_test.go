package clients

import (
	"maps"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
)

func byRequests(u usage) int64 { return u.requests }

func TestSubtreeTableCountsValidAncestors(t *testing.T) {
	long := "/a/" + strings.Repeat("x", 1<<20)
	paths := []string{"/", "/a", "/a/b", "/a/b/c/d", "/ab", "/a//b", "/a/", "/a/../b", "/a/b\n", long, "", "relative"}
	for root, want := range map[string]map[string]int64{
		"/":  {"/": 12, "/a": 8, "/a/b": 2, "/ab": 1},
		"/a": {"/a": 8, "/a/b": 2, "/a/b/c": 1},
	} {
		table := newSubtreeTable(root, 2, byRequests)
		for _, path := range paths {
			table.add(path, usage{requests: 1})
		}
		got := map[string]int64{root: table.total.requests}
		for path, e := range table.entries {
			got[path] = e.requests
		}
		if !maps.Equal(got, want) || table.pruned {
			t.Errorf("below %s: got %v, want %v", root, got, want)
		}
	}
}

// The heavy subtree starts when the table is full of entries that are each heavier than its traffic between two prunings.
func TestSubtreeTableFindsALateHeavySubtreeInBoundedMemory(t *testing.T) {
	for _, padding := range []string{"", strings.Repeat("x", 1000)} {
		table := newSubtreeTable("/", 2, byRequests)
		entries := tableBytes / (entryBytes + len(padding))
		for i := range entries {
			table.add("/old"+padding+strconv.Itoa(i), usage{requests: 1000})
		}
		heavy := int64(0)
		for i := range 50_000 {
			if table.add("/noise"+padding+strconv.Itoa(i), usage{requests: 1}); i%5 == 0 {
				table.add("/queue/item-"+strconv.Itoa(i), usage{requests: 1})
				heavy++
			}
			if table.bytes > tableBytes || len(table.entries) > tableBytes/entryBytes {
				t.Fatalf("%d entries take %d bytes", len(table.entries), table.bytes)
			}
		}
		if e := table.entries["/queue"]; e == nil || e.requests > heavy || e.requests < heavy*9/10 || !table.pruned {
			t.Errorf("got %+v, want about %d requests", e, heavy)
		}
	}
}

func TestMeterObservesOnlyWhileAQueryWaits(t *testing.T) {
	clock := actortest.NewClock()
	rt := engine.NewRuntime(engine.World{Clock: clock, Dispatchers: actortest.NewSteps()})
	m := &meter{rt: rt}
	var first *measurement
	for depth := 1; depth <= maxMeasurements; depth++ {
		q := subtreeQuery{Path: "/", Depth: depth}
		one, err := m.start(q)
		if again, _ := m.start(q); err != nil || again != one {
			t.Fatalf("equal queries do not share a measurement: %v", err)
		}
		if first == nil {
			first = one
		}
	}
	if _, err := m.start(subtreeQuery{Path: "/other", Depth: 1}); err == nil {
		t.Error("the number of measurements is not limited")
	}
	(*rt.Metrics.PathObserver.Load())(engine.PathTraffic{Path: "/a/b", Requests: 1, In: 2, Out: 3})
	clock.Advance(time.Second, func() {})
	<-first.done
	if got := first.table.entries["/a"].usage; got != (usage{1, 2, 3, 0}) || first.seconds != 1 {
		t.Errorf("got %+v in %v s", got, first.seconds)
	}
	if rt.Metrics.PathObserver.Load() != nil {
		t.Error("requests are still observed")
	}
}

func BenchmarkMeter(b *testing.B) {
	for name, n := range map[string]int{"few": 16, "distinct": 1 << 16} {
		b.Run(name, func(b *testing.B) {
			m := &meter{running: []*measurement{{table: newSubtreeTable("/", defaultDepth, byRequests)}}}
			paths := make([]string, n)
			for i := range paths {
				paths[i] = "/app/node-" + strconv.Itoa(i)
			}
			for i := 0; b.Loop(); i++ {
				m.observe(engine.PathTraffic{Path: paths[i%n], Requests: 1})
			}
		})
	}
}
