//go:build full && unix

package compare

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/failover"
)

func TestKillsAreCountedByGroupAndSummed(t *testing.T) {
	lost := func(disconnects, failed int64) failover.Counts {
		return failover.Counts{Losses: failover.Losses{Disconnects: disconnects, FailedRequests: failed}}
	}
	k := Kill{Subject: "A"}
	before := []failover.Counts{lost(1, 6), lost(1, 6), {}, {}}
	after := []failover.Counts{lost(1, 6), lost(3, 9), lost(1, 5), {Writes: 7, WrongReplies: 1}}
	k.count(before, after, func(client int) bool { return client == 2 })
	kills := []Kill{k, k, {Subject: "A", Surviving: ClientGroup{Clients: 2}}}
	data, err := json.Marshal(Comparison{Subjects: []string{"A", "B"}, Kills: kills})
	if err != nil {
		t.Fatal(err)
	}
	var c Comparison
	var b strings.Builder
	if err := json.Unmarshal(data, &c); err != nil {
		t.Fatal(err)
	}
	if err := c.WriteText(&b); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"leader kills count 3 -", "surviving members: connections count 8 -", "surviving members: disconnected count 2 -",
		"surviving members: share disconnected % 25.0 -", "surviving members: failed requests count 6 -",
		"killed leader: disconnected count 2 -", "killed leader: failed requests count 10 -", "acknowledged writes count 14 -",
		"wrong replies count 2 -",
	} {
		if !strings.Contains(strings.Join(strings.Fields(b.String()), " "), want) {
			t.Errorf("no %q in\n%s", want, b.String())
		}
	}
}

// A file of an earlier release has no counts, which must not be shown as zeros.
func TestComparisonWithoutKillsHasNoTableOfThem(t *testing.T) {
	c := Comparison{Subjects: []string{"A"}, Ensemble: 3, Samples: []Sample{{Measure: measureOutageAll, Subject: "A", Round: 1, Value: 150}}}
	var b strings.Builder
	if err := c.WriteText(&b); err != nil || strings.Contains(b.String(), KillsTitle) || !strings.Contains(b.String(), measureOutageAll) {
		t.Errorf("got %v and\n%s", err, b.String())
	}
}
