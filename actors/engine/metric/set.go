package metric

import (
	"iter"
	"maps"
	"slices"
	"sync"
)

// SummarySet holds one Summary per key, such as a server or a namespace. Callers should keep the Summary that Of returns.
type SummarySet struct {
	mu  sync.Mutex
	all map[string]*Summary
}

// A set has at most maxKeys keys, because each key uses memory in this process and in Prometheus. All further keys are merged into
// otherKeys.
const (
	maxKeys   = 256
	otherKeys = "(others)"
)

// Of returns the summary for a key, creating it if necessary.
func (s *SummarySet) Of(key string) *Summary {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[string]*Summary{}
	}
	one := s.all[key]
	if one == nil && len(s.all) >= maxKeys {
		key = otherKeys
		one = s.all[key]
	}
	if one == nil {
		one = &Summary{}
		s.all[key] = one
	}
	return one
}

// Each iterates over all keys in sorted order.
func (s *SummarySet) Each() iter.Seq2[string, *Summary] {
	s.mu.Lock()
	all := maps.Clone(s.all)
	s.mu.Unlock()
	return func(yield func(string, *Summary) bool) {
		for _, key := range slices.Sorted(maps.Keys(all)) {
			if !yield(key, all[key]) {
				return
			}
		}
	}
}
