//go:build full && unix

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
	c.addRounds(measureSets, "A", 100, 200, 400)
	c.addRounds(measureSets, "B", 900, 1400, 2000)
	c.addRounds(measureMix, "B", 5000)
	c.addRounds(measureStart, "B", 1.2)
	c.addRounds(measureLongStart, "B", 4.2)
	c.Samples = append(c.Samples, Sample{Measure: measureFill, Subject: "B", Round: 1, Value: 1, Result: &load.Result{Keys: 3e6}})
	want := []string{
		"set w32 c8 x A 7.00 (5.00..9.00) >= 6 reached",
		"start to first read s a million 0.40 <= 1.3 reached",
		"start with a long log s a million 1.40 <= 1.3 missed",
	}
	if got := goalLines(t, c); !slices.Equal(got, want) {
		t.Errorf("goals are\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestEveryRowIsComparedWithTheBaseline(t *testing.T) {
	c := &Comparison{Subjects: []string{"A", baselineSubject, "B"}, Rounds: 1, Workloads: []string{"multi"}}
	for measure, values := range map[string][]float64{measureSets: {100, 1000, 800}, measureLoneSet: {900, 300, 200}, "multi": {4, 3, 2}} {
		for i, v := range values {
			c.addRounds(measure, c.Subjects[i], v)
		}
	}
	c.addRounds("multi", BareSubject, 1.5)
	want := []string{
		"set w32 c8 x A 8.00 >= 6 reached",
		"multi speed, x bare 0.75 >= 0.8 missed",
		"set w32 c8 better, x Baseline 0.80 >= 1 missed",
		"set w1 c1, median better, x Baseline 1.50 >= 1 reached",
		"multi better, x Baseline 1.50 >= 1 reached",
	}
	if got := goalLines(t, c); !slices.Equal(got, want) {
		t.Errorf("goals are %q, want %q", got, want)
	}
	c.TLS = true
	if got := goalLines(t, c); !slices.Equal(got, want) {
		t.Errorf("with TLS, goals are %q, want %q", got, want)
	}
	wantLines(t, textOf(t, c), "set w32 c8 ops/s 100 1,000 800 8.00 x -")
	c.Subjects = c.Subjects[1:]
	if got := goalLines(t, c); !slices.Equal(got, want[2:]) {
		t.Errorf("with only a baseline, goals are %q, want %q", got, want[2:])
	}
}

func TestGoalsOfEnsembles(t *testing.T) {
	c := &Comparison{Subjects: []string{"A", "B"}, Rounds: 1, Ensemble: 3}
	c.addRounds(measureSets, "A", 100)
	c.addRounds(measureSets, "B", 600)
	c.addRounds(measureFill, "A", 40)
	c.addRounds(measureFill, "B", 300)
	want := []string{"set w32 c8 x A 6.00 >= 7 missed", "create w64 c8 x A 7.50 >= 6.5 reached"}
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
