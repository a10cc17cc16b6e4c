package headroom

import (
	"errors"
	"math"
	"runtime"
	"testing"
	"testing/fstest"
)

func TestClaimsShareTheFreeMemory(t *testing.T) {
	budget := &Budget{Free: func() int64 { return 100 << 20 }}
	first := &Claim{Budget: budget}
	second := &Claim{Budget: budget}
	if err := first.Reserve(60 << 20); err != nil {
		t.Fatal(err)
	}
	if err := second.Reserve(60 << 20); !errors.Is(err, ErrInsufficient) {
		t.Errorf("beside the first claim: %v", err)
	}
	first.Release()
	if err := second.Reserve(60 << 20); err != nil {
		t.Errorf("after the first claim: %v", err)
	}
}

func TestGarbageIsCollectedOnlyIfNecessary(t *testing.T) {
	for want, free := range []int64{50 << 20, 20 << 20} {
		before := forcedCollections()
		claim := Claim{Budget: &Budget{Free: func() int64 { return free + (forcedCollections()-before)*(30<<20) }}}
		err := claim.Reserve(40 << 20)
		if got := forcedCollections() - before; err != nil || got != int64(want) {
			t.Errorf("with %d free bytes: %v after %d collections, want %d", free, err, got, want)
		}
	}
}

func forcedCollections() int64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.NumForcedGC)
}

func TestMemoryIsMeasuredWithoutACollection(t *testing.T) {
	before := forcedCollections()
	if bytes := ForTree(); bytes <= 0 || forcedCollections() != before {
		t.Errorf("%d bytes after %d collections", bytes, forcedCollections()-before)
	}
}

func TestAvailableMemory(t *testing.T) {
	machine := &fstest.MapFile{Data: []byte("MemTotal:  9 kB\nMemAvailable:    4 kB\n")}
	for want, c := range map[int64]struct {
		root  fstest.MapFS
		limit int64
	}{
		math.MaxInt64: {},
		4096 + 10:     {fstest.MapFS{"proc/meminfo": machine}, 9 << 10},
		2000 - 100:    {fstest.MapFS{"proc/meminfo": machine}, 2000},
	} {
		if got := availableMemory(c.root, c.limit, runtimeMemory{live: 100, reusable: 10}); got != want {
			t.Errorf("%d bytes, want %d", got, want)
		}
	}
}
