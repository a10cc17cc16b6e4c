package sim

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// routeJournal keeps the result of each route in a file, as a line of JSON. The results are valid only for the binary that produced
// them, so the caller names the file after that binary.
type routeJournal struct {
	t       *testing.T
	file    *os.File
	earlier map[string]journalEntry // by route; does not change after the file has been read
	run     func(route) routeEnd
}

// journalEntry is the stored form of a routeEnd.
type journalEntry struct {
	Route   string   `json:"route"`
	State   []byte   `json:"state"`
	Next    []string `json:"next"`
	Outcome string   `json:"outcome"`
	Problem string   `json:"problem"`
}

// openRouteJournal reads or creates a journal. It calls run for the routes that the file lacks.
func openRouteJournal(t *testing.T, path string, run func(route) routeEnd) *routeJournal {
	t.Helper()
	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	j := &routeJournal{t: t, file: file, earlier: map[string]journalEntry{}, run: run}
	for line := range bytes.Lines(text) {
		var entry journalEntry
		if json.Unmarshal(line, &entry) == nil { // the route of an incomplete line runs again
			j.earlier[entry.Route] = entry
		}
	}
	j.writeLine(nil) // ends an incomplete line
	t.Logf("the journal has the results of %d runs", len(j.earlier))
	return j
}

// travel returns the stored result of a route, or runs the route and stores its result. It is safe for concurrent use.
func (j *routeJournal) travel(r route) routeEnd {
	if entry, ok := j.earlier[r.String()]; ok {
		end := routeEnd{route: r, outcome: entry.Outcome, problem: entry.Problem}
		copy(end.state[:], entry.State)
		end.next = slices.DeleteFunc(operatorSteps(), func(s step) bool { return !slices.Contains(entry.Next, s.name) })
		return end
	}
	end := j.run(r)
	line, err := json.Marshal(entryOf(end))
	if err != nil {
		j.t.Error(err)
	}
	j.writeLine(line)
	return end
}

func (j *routeJournal) writeLine(line []byte) {
	if _, err := j.file.Write(append(line, '\n')); err != nil {
		j.t.Error(err)
	}
}

func entryOf(end routeEnd) journalEntry {
	entry := journalEntry{Route: end.String(), State: end.state[:], Outcome: end.outcome, Problem: end.problem}
	for _, s := range end.next {
		entry.Next = append(entry.Next, s.name)
	}
	return entry
}

func TestRouteJournalResumes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	first := route{origin: origins()[0]}
	passed := routeEnd{route: first, state: [32]byte{1, 31: 2}, next: operatorSteps()[1:3], outcome: "intended voters"}
	failed := routeEnd{route: first.then(operatorSteps()[0]), outcome: "failed", problem: "two\nleaders"}
	torn := routeEnd{route: first.then(operatorSteps()[1]), outcome: "intended voters"}
	// resume travels all three routes, and returns the number that ran.
	resume := func() (runs int) {
		var want routeEnd
		journal := openRouteJournal(t, path, func(route) routeEnd {
			runs++
			return want
		})
		for _, want = range []routeEnd{passed, failed, torn} {
			got := journal.travel(want.route)
			if got.state != want.state || got.outcome != want.outcome || got.problem != want.problem ||
				!slices.EqualFunc(got.next, want.next, func(a, b step) bool { return a.name == b.name }) {
				t.Errorf("got %+v, want %+v", entryOf(got), entryOf(want))
			}
		}
		return runs
	}
	if runs := resume(); runs != 3 {
		t.Fatalf("%d routes ran with an empty journal, want 3", runs)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(path, info.Size()-5); err != nil {
		t.Fatal(err)
	}
	if runs := resume(); runs != 1 {
		t.Errorf("%d routes ran after the last line was torn, want 1", runs)
	}
	if runs := resume(); runs != 0 {
		t.Errorf("%d routes ran with a complete journal, want 0", runs)
	}
}
