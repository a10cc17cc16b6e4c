//go:build unix

package bottleneck

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

func actorStatsOf(t *testing.T, text string) (s actorStats) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		t.Fatal(err)
	}
	return s
}

// TestBusiestLoop checks that the times of actors on the same loop are summed, that the time of the connection actors is divided among
// their loops, and that waiting for the disk does not count as work.
func TestBusiestLoop(t *testing.T) {
	before := actorStatsOf(t, `{"writes": 100, "fsync_us": 1000, "actors": [{"actor": "prep", "loop": "stages", "loops": 1, "busy_us": 500}]}`)
	after := actorStatsOf(t, `{"writes": 200, "fsync_us": 9000, "actors": [
		{"actor": "connection", "loop": "connections", "loops": 4, "busy_us": 2800},
		{"actor": "final", "loop": "stages", "loops": 1, "busy_us": 500},
		{"actor": "prep", "loop": "stages", "loops": 1, "busy_us": 1000},
		{"actor": "snapshotter", "loop": "own", "loops": 1, "busy_us": 50},
		{"actor": "sync", "loop": "own", "loops": 1, "busy_us": 8900}]}`)
	s := between(before, after)
	if want := (Loop{Actor: "final", Name: "stages", USPerWrite: 10, PerSecond: 100_000}); s.First != want {
		t.Errorf("%+v is full first, want %+v", s.First, want)
	}
	if s.Writes != 100 || s.FsyncUS != 80 || len(s.Actors) != 5 || s.Actors[0].Name != "connection" || s.Actors[0].USPerWrite != 28 {
		t.Errorf("%+v: want 100 writes with 80 us of fsyncs each, and 5 actors, connections first", s)
	}
}

// On a narrow terminal the columns of the median write and the slowest write are kept.
func TestTextOnANarrowTerminal(t *testing.T) {
	parts := map[string]int64{"prep": 10, "propose": 1, "log": 20, "fsync": 4000, "commit": 5, "apply": 6, "reply": 7}
	write := func(latency int64) Write {
		return Write{LatencyUS: latency, RestUS: 51, Servers: []Stages{
			{Admin: "a:2181", Own: true, PartsUS: parts}, {Admin: "http://b:8080", PartsUS: parts},
		}}
	}
	prep := []Actor{{Name: "prep", Loop: "stages", USPerWrite: 2}}
	r := &LatencyReport{
		Result: &load.Result{Scenario: "write", Seconds: 1, Latency: []figure.Latency{{Op: "set", Count: 9}}},
		Median: write(4100), Slowest: []Write{write(9100), write(8100), write(7100)},
		Servers: []Server{{Admin: "a:2181"}, {Admin: "http://b:8080", Leader: true, Actors: prep}},
	}
	var wide, narrow strings.Builder
	if err := r.WriteText(&wide, 0); err != nil {
		t.Fatal(err)
	}
	if err := r.WriteText(&narrow, 48); err != nil {
		t.Fatal(err)
	}
	for _, line := range strings.Split(narrow.String(), "\n") {
		if utf8.RuneCountInString(line) > 48 {
			t.Errorf("%q is too long for the terminal", line)
		}
	}
	for _, part := range []string{"4,100", "9,100", "fsync", "4,000", "leader b:8080", "write, a:2181:", "2.00", "not part of the sum"} {
		if !strings.Contains(narrow.String(), part) {
			t.Errorf("%q isn't in\n%s", part, narrow.String())
		}
	}
	if strings.Contains(narrow.String(), "7,100") || !strings.Contains(wide.String(), "7,100") {
		t.Errorf("want the third slowest write on a wide terminal only:\n%s%s", wide.String(), narrow.String())
	}
}
