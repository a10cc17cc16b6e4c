//go:build unix

package diff

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
)

// phases returns a file with one phase of a workload for each definition. The files are named a, b and so on.
func phases(definitions ...string) []File {
	var files []File
	for i, definition := range definitions {
		name := string(rune('a' + i))
		r := run(name, 100, time.Millisecond)
		r.Definition, r.Workload, r.ErrorsAllowed, r.Lost = definition, "w", true, 1
		if definition != "" {
			r.Verdict = load.VerdictPassed
		}
		files = append(files, File{name, []*load.Result{r}})
	}
	return files
}

func TestDefinitions(t *testing.T) {
	if _, err := Merge(phases("", "one", "two")); err == nil || !strings.Contains(err.Error(), "the loads differ: b and c") {
		t.Errorf("got %v", err)
	}
	merged, err := Merge(phases("", "one"))
	if err != nil {
		t.Fatal(err)
	}
	m := merged[0]
	if m.Definition != "one" || m.Workload != "w" || m.Verdict != "" || !strings.Contains(m.Notes(), "whole load") ||
		!strings.Contains(m.Notes(), "met its thresholds") {
		t.Errorf("got %+v", m)
	}
}

func TestOneFailedGeneratorFailsTheMerge(t *testing.T) {
	files := phases("one", "one")
	a, b := files[0].Results[0], files[1].Results[0]
	a.Commit, a.Thresholds = "c1", []load.Threshold{{Met: true, Text: "p99"}}
	b.Commit, b.Thresholds, b.Failures = "c2", []load.Threshold{{Text: "p99"}}, []string{"cleanup failed"}
	merged, err := Merge(files)
	if err != nil {
		t.Fatal(err)
	}
	m, want := merged[0], []string{"threshold not met: p99 (in b)", "cleanup failed (in b)"}
	if m.Verdict != load.VerdictFailed || !slices.Equal(m.Failures, want) || len(m.Thresholds) != 2 || m.Commit != "c1, c2" {
		t.Errorf("got %+v, thresholds %+v", m.Outcome, m.Thresholds)
	}
	if m, err := mergeWith(func(b *load.Result) { b.Answers, b.Latency = 0, nil }); err != nil || m.Verdict != load.VerdictFailed {
		t.Errorf("a generator without replies: %+v, %v", m, err)
	}
}

func TestTitleOfAWorkloadIsIgnored(t *testing.T) {
	files := phases("one", "one")
	files[1].Results[0].Title = "reworded (--rate 80)"
	if merged, err := Merge(files); err != nil || merged[0].Verdict != load.VerdictPassed {
		t.Errorf("got %+v, %v", merged, err)
	}
}

func TestGeneratorThatNeverConnected(t *testing.T) {
	_, err := mergeWith(func(b *load.Result) { b.Origins, b.Failures = nil, []string{"connection refused"} })
	if err == nil || !strings.Contains(err.Error(), "b.json has no measurement, because its run failed: connection refused") {
		t.Errorf("got %v", err)
	}
}
