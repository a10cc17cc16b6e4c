package metric

import (
	"math"
	"math/bits"
	"sync"
	"sync/atomic"
)

// Summary tracks the minimum, maximum, sum, count and percentiles of observed values. Recording a value takes a few atomic additions
// and no lock. The additions are rarely contended, because each summary is updated by one actor.
type Summary struct{ state atomic.Pointer[summaryState] }

// SummaryValues is the state of a Summary at one moment.
type SummaryValues struct {
	Min, Max, Sum, Count int64
	Avg                  float64
	P50, P90, P95        int64
	P99, P999            int64
}

// Each value below exactValues has its own bucket. Above that, each power of two is divided into powerParts buckets, so a percentile is
// off by at most 1.6%. The last bucket holds all values from 2^36 up.
const (
	exactValues = 64
	powerParts  = 32
	bucketCount = exactValues + 30*powerParts
)

// summaryState is allocated on the first observation. It keeps two periods, and new values go into the current period. When a new
// period starts, the counts of the older period are added to the `earlier` field, and its storage is reused.
type summaryState struct {
	earlier []uint64   // nil during the first period; the first field, so that the garbage collector scans no further
	mu      sync.Mutex // synchronizes readers with the start of a period

	min, max, sum, count atomic.Int64
	current              atomic.Uint32
	periods              [2][bucketCount]atomic.Uint32
}

// values returns the state, allocating it if necessary.
func (s *Summary) values() *summaryState {
	if v := s.state.Load(); v != nil {
		return v
	}
	v := &summaryState{}
	v.min.Store(math.MaxInt64)
	v.max.Store(math.MinInt64)
	if s.state.CompareAndSwap(nil, v) {
		return v
	}
	return s.state.Load()
}

func bucketOf(v int64) int {
	if v < exactValues {
		return int(max(v, 0))
	}
	power := bits.Len64(uint64(v)) - 1
	return min(exactValues+(power-6)*powerParts+int(v>>(power-5))&(powerParts-1), bucketCount-1)
}

// valueOf returns the midpoint of a bucket.
func valueOf(bucket int) int64 {
	if bucket < exactValues {
		return int64(bucket)
	}
	power, part := (bucket-exactValues)/powerParts+6, (bucket-exactValues)%powerParts
	return int64(powerParts+part)<<(power-5) + int64(1)<<(power-5)/2
}

// Observe records the value v n times.
func (s *Summary) Observe(v, n int64) {
	if n == 0 {
		return
	}
	state := s.values()
	state.add(v, n)
	state.total(v, v, v*n, n)
}

func (s *summaryState) add(v, n int64) { s.periods[s.current.Load()&1][bucketOf(v)].Add(uint32(n)) }

func (s *summaryState) total(low, high, sum, n int64) {
	for was := s.min.Load(); low < was && !s.min.CompareAndSwap(was, low); was = s.min.Load() {
	}
	for was := s.max.Load(); high > was && !s.max.CompareAndSwap(was, high); was = s.max.Load() {
	}
	s.sum.Add(sum)
	s.count.Add(n)
}

// Share divides total as evenly as possible into n integers and records each of them.
func (s *Summary) Share(total, n int64) {
	if n > 0 {
		s.Observe(total/n, n-total%n)
		s.Observe(total/n+1, total%n)
	}
}

// ObserveAll records each value. A run of equal values costs the same as a single value.
func (s *Summary) ObserveAll(values []int64) {
	if len(values) == 0 {
		return
	}
	state := s.values()
	low, high, sum := values[0], values[0], int64(0)
	for i := 0; i < len(values); {
		v, from := values[i], i
		for i++; i < len(values) && values[i] == v; i++ {
		}
		n := int64(i - from)
		low, high, sum = min(low, v), max(high, v), sum+v*n
		state.add(v, n)
	}
	state.total(low, high, sum, int64(len(values)))
}

// ObserveAges records the ages of n transactions, in milliseconds. The `made` callback returns a transaction's creation time in Unix
// milliseconds, or 0 if it has none. The times may come from another server's clock, so times in the future are skipped, as in
// ZooKeeper.
func (s *Summary) ObserveAges(nowMs int64, n int, made func(i int) int64) {
	for i := 0; i < n; {
		at, same := made(i), int64(0) // transactions in a batch often have the same timestamp
		for ; i < n && made(i) == at; i++ {
			same++
		}
		if at != 0 && at <= nowMs {
			s.Observe(nowMs-at, same)
		}
	}
}

// Mark is a snapshot of a Summary, for use with Since. The zero value represents an empty Summary.
type Mark struct {
	sum, count int64
	buckets    []uint64
}

// Mark returns a snapshot of the values observed so far.
func (s *Summary) Mark() (m Mark) {
	if state := s.state.Load(); state != nil {
		m.buckets, _ = state.buckets(true)
		m.sum, m.count = state.sum.Load(), state.count.Load()
	}
	return m
}

// Since summarizes the values observed after the mark m. If Reset was called after m, it summarizes the values since the Reset. Min and
// Max have the same precision as the percentiles.
func (s *Summary) Since(m Mark) SummaryValues {
	now := s.Mark()
	if now.count < m.count {
		m = Mark{} // there was a Reset
	}
	v, n := SummaryValues{Sum: now.sum - m.sum, Count: now.count - m.count, Min: math.MaxInt64}, uint64(0)
	for i := range now.buckets {
		if m.buckets != nil {
			now.buckets[i] -= min(m.buckets[i], now.buckets[i])
		}
		if now.buckets[i] > 0 {
			n += now.buckets[i]
			v.Min, v.Max = min(v.Min, valueOf(i)), valueOf(i)
		}
	}
	if n == 0 || v.Count <= 0 {
		return SummaryValues{}
	}
	v.Avg = float64(v.Sum) / float64(v.Count)
	v.percentiles(now.buckets, n)
	return v
}

// Values summarizes all values observed since the start or the last Reset.
func (s *Summary) Values() SummaryValues { return s.read(true) }

// Totals returns the sum and count of all values. It is cheap enough to call frequently.
func (s *Summary) Totals() (sum, count int64) {
	if state := s.state.Load(); state != nil {
		sum, count = state.sum.Load(), state.count.Load()
	}
	return sum, count
}

// Recent returns the percentiles of the last five to ten minutes, provided that BeginPeriod is called every five minutes. Count is the
// number of values in that window; the other fields are as in Values.
func (s *Summary) Recent() SummaryValues { return s.read(false) }

func (s *Summary) read(all bool) SummaryValues {
	state := s.state.Load()
	if state == nil {
		return SummaryValues{}
	}
	v := SummaryValues{Min: state.min.Load(), Max: state.max.Load(), Sum: state.sum.Load(), Count: state.count.Load()}
	if v.Count == 0 {
		return SummaryValues{} // the first value is still being recorded
	}
	v.Avg = float64(v.Sum) / float64(v.Count)
	counts, n := state.buckets(all)
	v.percentiles(counts, n)
	if !all {
		v.Count = int64(n)
	}
	return v
}

// buckets returns the combined bucket counts of the two periods. If `all` is true, it includes the values from earlier periods.
func (s *summaryState) buckets(all bool) (counts []uint64, n uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts = make([]uint64, bucketCount)
	if all {
		copy(counts, s.earlier)
	}
	for i := range counts {
		counts[i] += uint64(s.periods[0][i].Load()) + uint64(s.periods[1][i].Load())
		n += counts[i]
	}
	return counts, n
}

// percentiles computes the percentiles of the n values in buckets, clamped to Min and Max.
func (v *SummaryValues) percentiles(buckets []uint64, n uint64) {
	at := func(part float64) int64 {
		rank, seen := uint64(math.Ceil(part*float64(n))), uint64(0)
		for i, c := range buckets {
			if seen += c; c > 0 && seen >= rank {
				return min(max(valueOf(i), v.Min), v.Max)
			}
		}
		return 0 // no values
	}
	v.P50, v.P90, v.P95, v.P99, v.P999 = at(0.5), at(0.9), at(0.95), at(0.99), at(0.999)
}

// BeginPeriod starts a new period. The values of the older period no longer count for Recent, but still count for Values.
func (s *Summary) BeginPeriod() {
	state := s.state.Load()
	if state == nil {
		return
	}
	state.mu.Lock()
	defer state.mu.Unlock()
	if state.earlier == nil {
		state.earlier = make([]uint64, bucketCount)
	}
	next := 1 - state.current.Load()
	for i := range state.earlier {
		state.earlier[i] += uint64(state.periods[next][i].Swap(0))
	}
	state.current.Store(next)
}

// Reset discards all values.
func (s *Summary) Reset() { s.state.Store(nil) }
