//go:build unix

package compare

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/load"
)

// goalLines returns the printed rows of the goals table, with runs of spaces collapsed.
func goalLines(t *testing.T, c *Comparison) []string {
	t.Helper()
	var text strings.Builder
	if err := c.WriteText(&text); err != nil {
		t.Fatal(err)
	}
	_, table, ok := strings.Cut(text.String(), "\n"+GoalsTitle+"\n")
	if !ok {
		return nil
	}
	var lines []string
	for line := range strings.Lines(table) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return lines[1:]
}

// addRounds adds one sample per round, starting with round 1.
func (c *Comparison) addRounds(measure, subject string, values ...float64) {
	for i, v := range values {
		c.Samples = append(c.Samples, Sample{Measure: measure, Subject: subject, Round: i + 1, Value: v})
	}
}

// A goal pairs results from the same round, accounts for whether higher or lower is better, and is omitted if it was not measured.
func TestGoalsOfOneServer(t *testing.T) {
	c := &Comparison{Subjects: []string{"A", "B"}, Rounds: 3}
	c.addRounds(measureSets, BareSubject, 1000, 2000, 4000)
	c.addRounds(measureSets, "B", 900, 1400, 2000)
	c.addRounds(measureStorm, BareSubject, 10)
	c.addRounds(measureStorm, "B", 20)
	c.addRounds(measureLoneSet, BareSubject, 100, 300)
	c.addRounds(measureLoneSet, "B", 150, 360, 200)
	c.addRounds(measureHalf, "A", 1000)
	c.addRounds(measureHalf, "B", 250)
	c.addRounds(measureChurn, "B", 5000)
	c.addRounds(measureStart, "B", 1.2)
	c.Samples = append(c.Samples, Sample{Measure: measureFill, Subject: "B", Round: 1, Value: 1, Result: &load.Result{Keys: 3e6}})
	want := []string{
		"set w32 c8 % of bare speed 70.0 (50.0..90.0) >= 70 reached",
		"one set, last watcher told % of bare speed 50.0 >= 95 missed",
		"set w1 c1, median us above bare 55.0 (50.0..60.0) <= 40 missed",
		"mix at half load, p99 x A 0.25 <= 0.3 reached",
		"start to first read s a million 0.40 <= 0.5 reached",
	}
	if got := goalLines(t, c); !slices.Equal(got, want) {
		t.Errorf("goals are\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestGoalsOfEnsembles(t *testing.T) {
	c := &Comparison{Subjects: []string{"A", "B"}, Rounds: 1, Ensemble: 3}
	c.addRounds(measureSets, "A", 100)
	c.addRounds(measureSets, "B", 600)
	c.addRounds(measureLoneSet, "A", 900)
	c.addRounds(measureLoneSet, "B", 300)
	want := []string{"set w32 c8 x A 6.00 >= 8 missed", "set w1 c1, median speed, x A 3.00 >= 2 reached"}
	if got := goalLines(t, c); !slices.Equal(got, want) {
		t.Errorf("goals are %q, want %q", got, want)
	}
	c.Ensemble = 5
	if got := goalLines(t, c); got != nil {
		t.Errorf("five servers have goals: %q", got)
	}
	c.Ensemble, c.Subjects = 3, []string{"A"}
	if got := goalLines(t, c); got != nil {
		t.Errorf("a subject by itself has goals: %q", got)
	}
}
