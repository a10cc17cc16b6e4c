//go:build full && unix

package compare

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/load"
)

// Ratios pair figures of the same round, and above 1 always means better.
func TestRatios(t *testing.T) {
	first := map[int]float64{1: 10, 2: 20, 3: 0}
	second := map[int]float64{1: 50, 3: 7, 4: 1}
	if got := ratios(first, second, false); len(got) != 1 || got[1] != 5 {
		t.Errorf("higher is better: %v", got)
	}
	if got := ratios(first, second, true); len(got) != 1 || got[1] != 0.2 {
		t.Errorf("lower is better: %v", got)
	}
}

func TestComparisonTable(t *testing.T) {
	c := &Comparison{Subjects: []string{"A", "B"}, Versions: map[string]string{"A": "1", "B": "2"}, Rounds: 2}
	for round, v := range map[int]float64{1: 1000, 2: 2000} {
		c.Samples = append(c.Samples,
			Sample{Measure: "get w32 c8", Subject: "A", Round: round, Value: v, Result: &load.Result{Server: &load.ServerUsage{CPUUS: 20}}},
			Sample{Measure: "get w32 c8", Subject: "B", Round: round, Value: v * 4, Result: &load.Result{Server: &load.ServerUsage{CPUUS: 2}}},
			Sample{Measure: "echo w32 c8", Subject: EchoSubject, Round: round, Value: 1e6},
		)
	}
	c.Samples = append(c.Samples,
		Sample{Measure: measureStart, Subject: "A", Round: 1, Value: 9}, Sample{Measure: measureStart, Subject: "B", Round: 1, Value: 0.5})
	var b bytes.Buffer
	if err := c.WriteText(&b); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"1,500 (1,000..2,000)", "6,000 (4,000..8,000)", "4.00 x", "1,000,000 (1,000,000..1,000,000)", "18.00 x", "10.00 x", "us/op",
	} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("no %q in\n%s", want, b.String())
		}
	}
	if strings.Contains(b.String(), "set w32") {
		t.Errorf("a row without figures is shown:\n%s", b.String())
	}
}

// Every measure that is taken must have a row, or it would vanish.
func TestEveryMeasureHasARow(t *testing.T) {
	rows, echoes := make(map[string]reportRow), make(map[string]bool)
	for _, row := range reportRows() {
		rows[row.measure], echoes[row.echo] = row, true
	}
	single := slices.Concat(standaloneMeasures(1000), largeMeasures(), []loadMeasure{halfMeasure(1), filledSetsMeasure()})
	for _, m := range append(single, ensembleMeasures(1000)...) {
		if rows[m.name].measure == "" || m.inSyncs != "" && rows[m.inSyncs].measure == "" {
			t.Errorf("no row for %s or %s", m.name, m.inSyncs)
		}
	}
	for _, m := range echoMeasures() {
		if !echoes[m.name] {
			t.Errorf("no row shows the limit %s", m.name)
		}
	}
}

// The limit is the better one of what the echo server and the bare one reached,
// whichever way is better. A sync of the disk is added to an echo for a lone set.
func TestLimitsAreTheBetterOnes(t *testing.T) {
	c := &Comparison{Subjects: []string{"A"}, Rounds: 1}
	for subject, figures := range map[string]map[string]float64{
		"A":         {"get w32 c8": 10, "get w1 c1, median": 90, "set w1 c64": 5, "set w1 c1 at the leader, median": 300, measureMemory: 7},
		DiskSubject: {measureSync: 60},
		EchoSubject: {"echo w32 c8": 300, "echo w1 c1, median": 30},
		BareSubject: {"get w32 c8": 200, "get w1 c1, median": 20, "set w1 c64": 50, "set w1 c1, median": 100},
	} {
		for measure, v := range figures {
			c.Samples = append(c.Samples, Sample{Measure: measure, Subject: subject, Round: 1, Value: v})
		}
	}
	want := map[string]float64{
		"get w32 c8": 300, "get w1 c1, median": 20, "set w1 c64": 50, "set w1 c1 at the leader, median": 90, measureMemory: 0,
	}
	rows := c.Tables()[0].Rows
	if len(rows) != len(want) {
		t.Errorf("%d rows, want %d", len(rows), len(want))
	}
	for _, row := range rows {
		if row.Limit.Median != want[row.Measure] || (row.Limit.Rounds > 0) != (want[row.Measure] > 0) {
			t.Errorf("limit of %s: %v, want %v", row.Measure, row.Limit, want[row.Measure])
		}
	}
}
