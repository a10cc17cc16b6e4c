//go:build full && unix

package compare

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/load"
)

// textOf returns the printed comparison, with runs of spaces collapsed.
func textOf(t *testing.T, c *Comparison) string {
	t.Helper()
	var text, collapsed strings.Builder
	if err := c.WriteText(&text); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(text.String()) {
		collapsed.WriteString(strings.Join(strings.Fields(line), " ") + "\n")
	}
	return collapsed.String()
}

func wantLines(t *testing.T, text string, lines ...string) {
	t.Helper()
	for _, line := range lines {
		if !strings.Contains(text, "\n"+line+"\n") {
			t.Errorf("no line %q in\n%s", line, text)
		}
	}
}

func TestMeasurementWithoutAnAnswerIsNotZero(t *testing.T) {
	c := &comparer{cfg: DefaultConfig(), out: &Comparison{Subjects: []string{"A", "B"}, Rounds: 2}}
	empty := &load.Result{Server: &load.ServerUsage{CPUUS: 5000}, ForeignCores: -1}
	c.add(measureFirst, "A", 1, 0, empty)
	c.add(measureFirst, "B", 1, 2, nil)
	c.add(measureLarge, "A", 1, 0, empty)
	c.add(measureLarge, "A", 2, 100, nil)
	c.add(measureLarge, "B", 1, 900, nil)
	c.add(measureLarge, "B", 2, 300, nil)
	c.add(measureStorm, "B", 1, 0, empty)
	data, err := json.Marshal(c.out)
	if err != nil || strings.Contains(string(data), `"value":0`) || len(c.out.Unanswered) != 3 {
		t.Errorf("%v: %s", err, data)
	}
	c.add(measureIdleCPU, "B", 1, 0, nil)
	c.out.Samples = append(c.out.Samples, Sample{Measure: measureChurn, Subject: "A", Round: 2, Result: empty}) // as earlier releases wrote it
	text := textOf(t, c.out)
	wantLines(t, text,
		"200 gets of 1 MB, first answer ms no answer 2.00 - -",
		"get of 1 MB ops/s 100 600 (300..900) 3.00 x -",
		"one set, last watcher told ms - no answer - -",
		"churn c64 sessions/s no answer - - -",
		"idle sessions, server CPU % of a core - 0.00 - -",
		"get of 1 MB: A in round 1", "churn c64: A in round 2")
	if strings.Contains(text, "5,000") {
		t.Errorf("CPU per operation is shown without an operation:\n%s", text)
	}
}

func TestDisturbedRowsAreNamed(t *testing.T) {
	c := &Comparison{Subjects: []string{"A", "B"}, Rounds: 2}
	add := func(measure, subject string, round int, cores float64) {
		r := &load.Result{ForeignCores: cores}
		c.Samples = append(c.Samples, Sample{Measure: measure, Subject: subject, Round: round, Value: 1, Result: r})
	}
	add(measureMix, "A", 1, 0.3)
	add(measureMix, "B", 1, -1)
	if got := c.Warnings(); got != nil {
		t.Errorf("a quiet run has warnings: %q", got)
	}
	add(measureSets, "A", 1, 0.31)
	add(measureSets, "B", 1, 1.66)
	add(measureSets, "A", 2, 0.5)
	got := c.Warnings()
	if len(got) != 2 || !strings.Contains(got[0], "disturbed") || !strings.Contains(got[0], "1.66") {
		t.Fatalf("warnings %q", got)
	}
	wantLines(t, textOf(t, c), got[0], "set w32 c8: A in round 1, 2; B in round 1")
}

func TestGoalsCanBeHidden(t *testing.T) {
	c := &Comparison{Subjects: []string{"A", "B"}, Rounds: 1, HideGoals: true}
	c.addRounds(measureSets, "A", 10)
	c.addRounds(measureSets, "B", 100)
	if got := goalLines(t, c); got != nil || len(c.Goals()) != 1 {
		t.Errorf("printed goals %q of %v", got, c.Goals())
	}
}
