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

// Of returns the summary for a key, creating it if necessary. Invalid and excess keys share one summary; see Key.
func (s *SummarySet) Of(key string) *Summary {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[string]*Summary{}
	}
	key = Key(s.all, key, maxKeys)
	one := s.all[key]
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
