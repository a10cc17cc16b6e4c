//go:build full && unix

package compare

import (
	"encoding/json"
	"io"
	"testing"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

func TestNeighborRowsRunOnlyOnRequest(t *testing.T) {
	for pattern, want := range map[string]bool{"": false, "churn": false, "neighbor": true, "neighbor churn": true, "neighbor large": false} {
		if s, err := selectRows(pattern, nil, false); err != nil || s["neighbor churn: flood rate"] != want {
			t.Errorf("%q selects %v: %v", pattern, s, err)
		}
	}
}

func TestSavedNeighborRowsShowAFailureInOneRound(t *testing.T) {
	c := &comparer{cfg: DefaultConfig(), out: &Comparison{Subjects: []string{"A"}, Rounds: 3}}
	for i, failed := range []int{0, 7, 0} {
		c.keepNeighbor(Floods[0], "A", i+1, &FloodResult{
			Read: figure.Latency{P50US: 1000, P99US: 2000}, Write: figure.Latency{P50US: 3000, P99US: 4000},
			Flood: &load.Result{PerSecond: 500}, QuietFailed: FloodFailures{Count: failed, First: io.EOF},
		})
	}
	data, err := json.Marshal(c.out)
	if err != nil {
		t.Fatal(err)
	}
	var saved Comparison
	if err := json.Unmarshal(data, &saved); err != nil {
		t.Fatal(err)
	}
	const row = "neighbor 1 writer: "
	wantLines(t, textOf(t, &saved), row+"read median ms 1.00 (1.00..1.00) -", row+"write p99 ms 4.00 (4.00..4.00) -",
		row+"quiet failures count 7 -", row+"flood rate ops/s 500 (500..500) -", row+"flood disconnects count 0 -",
		"note: round 2, A, "+row+"quiet failures: 7; first error: EOF")
}
