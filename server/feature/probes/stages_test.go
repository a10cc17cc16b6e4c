package probes

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
)

func TestAMistakeNeitherIsNorHidesAFailure(t *testing.T) {
	for name, c := range map[string]struct {
		failureMs, mistakeMs, failures int64
		want                           bool
	}{
		"first start":           {0, 0, 0, false},
		"mistakes":              {0, 1, 1, false},
		"failure":               {1, 0, 1, true},
		"mistake, then failure": {2, 1, 2, true},
		"failure, then mistake": {1, 2, 2, true},
		"same millisecond":      {1, 1, 2, true},
	} {
		status := custom.Status{State: "starting", LastFailureMs: max(c.failureMs, c.mistakeMs), LastMistakeMs: c.mistakeMs}
		if got := hasFailed(status, c.failures); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
