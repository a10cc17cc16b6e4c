package metric

import (
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
)

func TestPercentilesOfASummaryAreNearTheTrueOnes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, top := range []int64{10, 1000, 5_000_000, 1 << 40} {
		var s Summary
		var values []int64
		for range 5000 {
			values = append(values, random.Int64N(top))
		}
		s.ObserveAll(values)
		slices.Sort(values)
		v := s.Values()
		if v.Count != 5000 || v.Min != values[0] || v.Max != values[4999] {
			t.Errorf("below %d: %+v, want 5000 values from %d to %d", top, v, values[0], values[4999])
		}
		for _, q := range []struct {
			got  int64
			rank int
		}{{v.P50, 2499}, {v.P90, 4499}, {v.P95, 4749}, {v.P99, 4949}, {v.P999, 4994}} {
			want := values[q.rank]
			if off := max(q.got-want, want-q.got); want < 1<<36 && off*50 > want {
				t.Errorf("below %d: value %d of 5000 is given as %d, want %d", top, q.rank, q.got, want)
			}
		}
	}
}

// Values older than two periods drop out of the recent percentiles but remain in the overall ones.
func TestRecentPercentilesForget(t *testing.T) {
	var all Summary
	s := all.Recent
	all.Observe(1000, 99)
	all.BeginPeriod()
	all.Observe(10, 1)
	if v := s(); v.Count != 100 || v.P50 < 980 {
		t.Errorf("in the second period: %+v, want a median of 1000 over 100 values", v)
	}
	all.BeginPeriod()
	if v := s(); v.Count != 1 || v.P99 != 10 {
		t.Errorf("in the third period: %+v, want the value 10 alone", v)
	}
	if v := all.Values(); v.Count != 100 || v.Sum != 99_010 || v.P50 < 980 {
		t.Errorf("all of them: %+v", v)
	}
	all.BeginPeriod()
	if v := s(); v.Count != 0 || v.Sum != 99_010 {
		t.Errorf("when nothing is recent: %+v, want no value, and the sum of all", v)
	}
}

func TestSummarySinceAMark(t *testing.T) {
	var s Summary
	if v := s.Since(s.Mark()); v != (SummaryValues{}) {
		t.Errorf("nothing was observed: %+v", v)
	}
	s.Observe(5000, 10)
	m := s.Mark()
	s.ObserveAll([]int64{20, 40, 60})
	if v := s.Since(m); v.Count != 3 || v.Sum != 120 || v.Avg != 40 || v.Min != 20 || v.Max != 60 || v.P50 != 40 || v.P999 != 60 {
		t.Errorf("since the mark: %+v", v)
	}
	s.Reset()
	s.Observe(7, 2)
	if v := s.Since(m); v.Count != 2 || v.P99 != 7 {
		t.Errorf("since a reset behind the mark: %+v", v)
	}
}

func TestManyObserveWhileOthersRead(t *testing.T) {
	var s Summary
	var all sync.WaitGroup
	for i := range int64(4) {
		all.Go(func() {
			for range 1000 {
				s.Observe(i, 2)
				s.BeginPeriod()
				s.Values()
			}
		})
	}
	all.Wait()
	if v := s.Values(); v.Count != 8000 || v.Sum != 12_000 || v.Max != 3 {
		t.Errorf("%+v, want 8000 values with the sum 12000", v)
	}
	if counts, n := s.state.Load().buckets(true); n != 8000 {
		t.Errorf("%d values are in buckets, want 8000: %v", n, counts[:4])
	}
}

func TestASetOfSummariesIsBounded(t *testing.T) {
	var s SummarySet
	for i := range 3 * maxKeys {
		s.Of(string(rune('一'+i))).Observe(1, 1)
	}
	keys, sum := 0, int64(0)
	for _, one := range s.Each() {
		keys, sum = keys+1, sum+one.Values().Count
	}
	if keys != maxKeys+1 || sum != 3*maxKeys {
		t.Errorf("%d keys with %d values, want %d with %d", keys, sum, maxKeys+1, 3*maxKeys)
	}
}
