package metric

import (
	"maps"
	"strconv"
	"strings"
	"testing"
)

func TestKeysAreValidAndBounded(t *testing.T) {
	var counters CounterSet
	var summaries SummarySet
	add := func(name string) {
		counters.Inc(name)
		summaries.Of(name).Observe(1, 1)
	}
	invalid := []string{"", "caf\xe9", "a\nzk_up\t1", strings.Repeat("a", maxKeyBytes+1)}
	for _, name := range invalid {
		add(name)
	}
	add("café")
	if got := counters.Load(); !maps.Equal(got, map[string]int64{"café": 1, otherKeys: int64(len(invalid))}) {
		t.Errorf("counters: %v", got)
	}
	for i := range 2 * maxKeys {
		add(strconv.Itoa(i))
	}
	add("café")
	counts := map[string]int64{}
	for key, s := range summaries.Each() {
		counts[key] = s.Values().Count
	}
	if len(counts) != maxKeys || counts["café"] != 2 || !maps.Equal(counts, counters.Load()) {
		t.Errorf("summaries: %v\ncounters: %v", counts, counters.Load())
	}
}
